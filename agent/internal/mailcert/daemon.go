package mailcert

import (
	"bufio"
	"context"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/daemon/preset"
	"roster/agent/internal/jsonfile"
	filev1 "roster/proto/roster/file/v1"
)

// RecordFile has the files that a daemon has last named.
const RecordFile = "certificate.json"

var (
	errNoFile = errors.New("its file is not known")
	errCuts   = errors.New("a reload would end all sessions; fix: set `shutdown_clients = no` in Dovecot's config, and reload it once")
)

// Daemon says how to ask and to reload one daemon.
type Daemon struct {
	Config *filev1.DaemonConfig
	Runner command.Runner
	Driver daemon.Driver
}

// managed is a driver whose daemon has an API for its certificate.
type managed interface {
	CertificateFiles(context.Context) (certificate, key string, err error)
	ReloadCertificate(context.Context) error
}

func (d Daemon) files(ctx context.Context) (Files, error) {
	var s map[string]string
	var err error
	switch own, has := d.Driver.(managed); {
	case d.Config.GetCertificateFile() != "":
		return Files{Certificate: d.Config.GetCertificateFile(), Key: d.Config.GetKeyFile()}, nil
	case has:
		certificate, key, err := own.CertificateFiles(ctx)
		return d.remembered(Files{Certificate: certificate, Key: key, Elsewhere: d.Config.GetDriver() != "stalwart"}, err)
	case d.Config.GetPreset() == "dovecot":
		s, err = d.settings(ctx, preset.DovecotTool(d.Config, "doveconf", "-nP"))
	case d.Config.GetPreset() == "postfix":
		s, err = d.settings(ctx, []string{"postconf", "-c", preset.PostfixFolder(d.Config), "-nx"})
	}
	if err != nil {
		return d.remembered(Files{}, err) // doveconf fails if a file is missing
	}
	found, err := filesIn(s)
	if err != nil {
		return found, err
	}
	return d.remembered(found, nil)
}

// filesIn finds the files in the settings of Dovecot 2.3, Dovecot 2.4 or Postfix.
func filesIn(s map[string]string) (Files, error) {
	if chain := strings.Fields(strings.ReplaceAll(s["smtpd_tls_chain_files"], ",", " ")); len(chain) > 0 {
		// The first file has the key. The certificate follows in that file, or in the next one.
		first, _ := readFile(chain[0])
		if _, err := firstCertificate([]byte(first)); err != nil && len(chain) > 1 {
			return Files{Certificate: chain[1], Key: chain[0]}, nil
		}
		return Files{Certificate: chain[0]}, nil
	}
	for _, name := range []string{"ssl_%", "ssl_server_%_file", "smtpd_tls_ec%_file", "smtpd_tls_%_file"} {
		path := func(kind string) string { return strings.TrimPrefix(s[strings.Replace(name, "%", kind, 1)], "<") }
		if key := path("key"); filepath.IsAbs(path("cert")) && (key == "" || filepath.IsAbs(key)) {
			return Files{Certificate: path("cert"), Key: key}, nil
		}
	}
	return Files{}, errNoFile
}

// settings returns the lines `key = value` of a command. A key in a section begins with the section's name.
func (d Daemon) settings(ctx context.Context, argv []string) (map[string]string, error) {
	all := map[string]string{}
	return all, d.Runner.Stream(ctx, argv, func(r io.Reader) {
		var sections []string
		for lines := bufio.NewScanner(r); lines.Scan(); {
			line := strings.TrimSpace(lines.Text())
			if key, value, found := strings.Cut(line, " = "); found {
				all[strings.Join(append(slices.Clone(sections), key), "_")] = value
			} else if name, opens := strings.CutSuffix(line, " {"); opens {
				sections = append(sections, name)
			} else if line == "}" && len(sections) > 0 {
				sections = sections[:len(sections)-1]
			}
		}
	})
}

// remembered stores an answer, or returns the last one.
func (d Daemon) remembered(is Files, err error) (Files, error) {
	path := filepath.Join(d.Runner.Spec.Dir, RecordFile)
	var was *Files
	_ = jsonfile.Read(path, &was) // a damaged record is replaced
	switch {
	case err != nil && was == nil:
		return Files{}, errNoFile
	case err != nil:
		return *was, nil
	case was == nil || *was != is:
		_ = jsonfile.Write(path, is) // without the record, the file is unknown after a stop
	}
	return is, nil
}

// cutsSessions returns an error if a reload may end sessions.
func (d Daemon) cutsSessions(ctx context.Context) error {
	if d.Config.GetPreset() != "dovecot" || len(d.Config.GetReload()) > 0 {
		return nil
	}
	s, err := d.settings(ctx, preset.DovecotTool(d.Config, "doveconf", "shutdown_clients"))
	if err == nil && s["shutdown_clients"] != "no" {
		return errCuts
	}
	return err
}

func (d Daemon) reload(ctx context.Context) error {
	if own, has := d.Driver.(managed); has && len(d.Config.GetReload()) == 0 {
		return own.ReloadCertificate(ctx)
	}
	return d.Runner.Run(ctx, ReloadCommand(d.Config))
}

// ReloadCommand returns the command that reloads a daemon, or nil.
func ReloadCommand(d *filev1.DaemonConfig) []string {
	switch {
	case len(d.GetReload()) > 0:
		return d.GetReload()
	case d.GetPreset() == "dovecot":
		return preset.DovecotTool(d, "doveadm", "reload")
	case d.GetPreset() == "postfix":
		return []string{"postfix", "-c", preset.PostfixFolder(d), "reload"}
	}
	return nil
}
