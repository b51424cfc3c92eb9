package mailcert

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/internal/jsonfile"
	filev1 "roster/proto/roster/file/v1"
)

// RecordFile has the files that a daemon has last named.
const RecordFile = "certificate.json"

var errNoFile = errors.New("its file is not known")

// Source reads the names of the files from a daemon's settings.
type Source interface {
	Certificates(context.Context) (Files, error)
}

// Reloader makes a daemon load its files again.
type Reloader interface {
	ReloadCertificate(context.Context) error
}

// ReloadGuard is for a daemon whose reload may end sessions.
type ReloadGuard interface {
	// ReloadCuts returns what the operator must do to keep them, or "" if they are kept.
	ReloadCuts(context.Context) (fix string, _ error)
}

// Daemon says how to ask and to reload one daemon. Each interface may be nil.
type Daemon struct {
	Config   *filev1.DaemonConfig
	Runner   command.Runner
	Driver   daemon.Driver
	Source   Source
	Reloader Reloader
	Guard    ReloadGuard
}

// managed is a driver whose daemon has an API for its certificate.
type managed interface {
	CertificateFiles(context.Context) (certificate, key string, err error)
}

func (d Daemon) files(ctx context.Context) (Files, error) {
	switch own, has := d.Driver.(managed); {
	case d.Config.GetCertificateFile() != "":
		return Files{Certificate: d.Config.GetCertificateFile(), Key: d.Config.GetKeyFile()}, nil
	case has:
		certificate, key, err := own.CertificateFiles(ctx)
		return d.remembered(Files{Certificate: certificate, Key: key, Elsewhere: !d.startedByAgent()}, err)
	case d.Source != nil:
		if found, err := d.Source.Certificates(ctx); err != nil || found.Certificate != "" {
			return d.remembered(found, err) // a daemon's tool may fail because a file is missing
		}
	}
	return Files{}, errNoFile
}

func (d Daemon) startedByAgent() bool {
	driver, describes := d.Driver.(daemon.Describer)
	return describes && driver.Software().Own
}

// Pair returns zero unless the settings name files.
func Pair(certificate, key string) Files {
	if filepath.IsAbs(certificate) && filepath.IsAbs(cmp.Or(key, certificate)) {
		return Files{Certificate: certificate, Key: key}
	}
	return Files{}
}

// InChain is for a list whose first file has the key. The certificate follows in that file, or in the next one.
func InChain(chain []string) Files {
	first, _ := readFile(chain[0])
	if _, err := firstCertificate([]byte(first)); err != nil && len(chain) > 1 {
		return Files{Certificate: chain[1], Key: chain[0]}
	}
	return Files{Certificate: chain[0]}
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
	if d.Guard == nil || len(d.Config.GetReload()) > 0 {
		return nil
	}
	fix, err := d.Guard.ReloadCuts(ctx)
	if fix != "" {
		return fmt.Errorf("a reload would end all sessions; fix: %s, and reload it once", fix)
	}
	return err
}

func (d Daemon) reload(ctx context.Context) error {
	switch {
	case len(d.Config.GetReload()) > 0:
		return d.Runner.Run(ctx, d.Config.GetReload())
	case d.Reloader != nil:
		return d.Reloader.ReloadCertificate(ctx)
	}
	return errors.ErrUnsupported
}
