package postfix

import (
	"context"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"roster/agent/host/procfs"
	"roster/agent/mailserver/postfix/postconf"
	"roster/agent/watch/mailcert"
	"roster/agent/watch/versions"
	v1 "roster/proto/roster/v1"
)

// Certificates implements mailcert.Source.
func (s *Server) Certificates(ctx context.Context, e *v1.Endpoint) ([]mailcert.Files, error) {
	port, err := s.conf().At(ctx, e.GetHost(), e.GetPort())
	if err != nil {
		return nil, err
	}
	all, tables := defaultCertificates(port.Values), port.List("tls_server_sni_maps")
	for i := range all {
		all[i].Partial = len(tables) > 0
	}
	for _, table := range tables {
		all = append(all, namedCertificates(table)...)
	}
	return all, nil
}

func defaultCertificates(v postconf.Values) (all []mailcert.Files) {
	if paths := v.List("smtpd_tls_chain_files"); len(paths) > 0 {
		return mailcert.InBundle(paths)
	}
	for _, prefix := range []string{"smtpd_tls_", "smtpd_tls_ec"} {
		if f := mailcert.Pair(v[prefix+"cert_file"], v[prefix+"key_file"]); f.Certificate != "" {
			all = append(all, f)
		}
	}
	return all
}

var (
	// indexedTables have a copy of each file, which `postmap -F` makes from a text with their paths.
	indexedTables     = []string{"hash", "btree", "lmdb", "cdb", "dbm", "sdbm"}
	tableComment      = regexp.MustCompile(`(?m)^\s*#.*$`)
	tableContinuation = regexp.MustCompile(`\n+[ \t]`)
)

// namedCertificates returns the certificates in a table for SNI, if it has a text that lists them.
func namedCertificates(table string) (all []mailcert.Files) {
	kind, path, _ := strings.Cut(table, ":")
	loadedBy := ""
	if slices.Contains(indexedTables, kind) {
		loadedBy = "postmap -F " + table
	} else if kind != "texthash" {
		return nil
	}
	text, _ := os.ReadFile(path) // an indexed table works without its text
	entries := tableContinuation.ReplaceAllString(tableComment.ReplaceAllString(string(text), ""), " ")
	for entry := range strings.Lines(entries) {
		words := strings.Fields(strings.ReplaceAll(entry, ",", " "))
		if len(words) < 2 {
			continue
		}
		name := strings.ToLower(words[0])
		if strings.HasPrefix(name, ".") {
			name = "*" + name
		}
		for _, f := range mailcert.InBundle(words[1:]) {
			f.Names, f.LoadedBy = []string{name}, loadedBy
			all = append(all, f)
		}
	}
	return all
}

// ReloadCertificate implements mailcert.Reloader.
func (s *Server) ReloadCertificate(ctx context.Context) error {
	return s.daemon.Runner().Run(ctx, []string{"postfix", "-c", s.conf().Folder(), "reload"})
}

// LastReload implements versions.ReloadClock.
func (*Server) LastReload(master procfs.ID) time.Time { return versions.ChildStart(master, "qmgr") }
