package dovecot

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"roster/agent/host/procfs"
	"roster/agent/mailserver/dovecot/doveconf"
	"roster/agent/watch/mailcert"
	"roster/agent/watch/versions"
	v1 "roster/proto/roster/v1"
)

// Certificates implements mailcert.Source.
func (s *Server) Certificates(ctx context.Context, e *v1.Endpoint) ([]mailcert.Files, error) {
	written, err := s.conf().Written(ctx)
	if err != nil {
		return nil, err
	}
	usual := blocksAt(written, e)
	all := certificatesIn(usual)
	for _, block := range usual {
		for _, named := range block.Each("local_name") {
			for _, f := range certificatesIn(slices.Concat(usual, blocksAt(named, e))) {
				f.Names = strings.Fields(strings.ToLower(named.Name))
				all = append(all, f)
			}
		}
	}
	return all, nil
}

// blocksAt returns a block, and those in it that apply to an endpoint. A later one overrides an earlier one.
func blocksAt(outer *doveconf.Section, e *v1.Endpoint) []*doveconf.Section {
	all := []*doveconf.Section{outer}
	protocol := strings.TrimPrefix(e.GetService(), "manage")
	for _, block := range outer.Each("protocol") {
		if name, negated := strings.CutPrefix(block.Name, "!"); (name == protocol) != negated {
			all = append(all, block)
		}
	}
	ip, _ := netip.ParseAddr(e.GetHost())
	for _, block := range outer.Each("local") {
		if network, _ := netip.ParsePrefix(block.Name); block.Name == e.GetHost() || network.Contains(ip) {
			all = append(all, blocksAt(block, e)...)
		}
	}
	return all
}

// certificatesIn returns the certificate of some blocks, and the one with the other type of key.
func certificatesIn(blocks []*doveconf.Section) (all []mailcert.Files) {
	setting := func(name string) (value string) {
		for _, block := range blocks {
			in23, in24 := block.Get("ssl_"+name), block.Get("ssl_server_"+name+"_file")
			value = cmp.Or(strings.TrimPrefix(in23, "<"), in24, value)
		}
		return value
	}
	for _, prefix := range []string{"", "alt_"} {
		if certificate := setting(prefix + "cert"); certificate != "" {
			f := mailcert.Pair(certificate, setting(prefix+"key"))
			// Which of these blocks apply is not known for an endpoint with a name, or for a client.
			f.Partial = len(blocks[0].Each("local"))+len(blocks[0].Each("remote")) > 0
			all = append(all, f)
		}
	}
	return all
}

// ReloadCertificate implements mailcert.Reloader.
func (s *Server) ReloadCertificate(ctx context.Context) error {
	return s.daemon.Runner().Run(ctx, s.Tool("doveadm", "reload"))
}

// ReloadCuts implements mailcert.ReloadGuard.
func (s *Server) ReloadCuts(ctx context.Context) (fix string, _ error) {
	is, err := s.conf().Named(ctx, doveconf.ShutdownClients, doveconf.ShutdownTimeout)
	if err != nil {
		return "", err
	}
	if setting := doveconf.MissingToKeepSessions(is); setting != "" {
		return "set `" + setting + "` in Dovecot's config", nil
	}
	return "", nil
}

// LastReload implements versions.ReloadClock. The process config starts only with the next client.
func (*Server) LastReload(master procfs.ID) time.Time { return versions.ChildStart(master, "log") }
