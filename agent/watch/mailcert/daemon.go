package mailcert

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/host/jsonfile"
	"roster/internal/diagnosis"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// RecordFile has the files that a daemon has last named.
const RecordFile = "certificate.json"

var errNoFile = errors.New("its file is not known")

// Source reads the names of the files from a daemon's settings.
type Source interface {
	// Certificates returns all that an endpoint can serve, the default ones first.
	Certificates(context.Context, *v1.Endpoint) ([]Files, error)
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

// files returns all certificates of some endpoints.
func (d Daemon) files(ctx context.Context, endpoints []*v1.Endpoint) ([]Files, error) {
	given := Files{Certificate: d.Config.GetCertificateFile(), Key: d.Config.GetKeyFile(), Partial: true}
	if own, has := d.Driver.(managed); has && given.Certificate == "" {
		certificate, key, err := own.CertificateFiles(ctx)
		return d.remembered([]Files{{Certificate: certificate, Key: key, Elsewhere: !d.startedByAgent(), Partial: true}}, err)
	}
	all, err := d.inSettings(ctx, endpoints)
	isGiven := func(f Files) bool { return f.Certificate == given.Certificate }
	if given.Certificate != "" && !slices.ContainsFunc(all, isGiven) {
		return []Files{given}, nil // the operator knows better
	}
	return all, err
}

func (d Daemon) inSettings(ctx context.Context, endpoints []*v1.Endpoint) (all []Files, _ error) {
	if d.Source == nil {
		return nil, errNoFile
	}
	index := make(map[string]int)
	for _, e := range endpoints {
		own, err := d.Source.Certificates(ctx, e)
		if err != nil {
			return d.remembered(nil, err) // a daemon's tool may fail because a file is missing
		}
		for _, f := range own {
			key := fmt.Sprint(f)
			if _, seen := index[key]; !seen {
				index[key], all = len(all), append(all, f)
			}
			all[index[key]].At = append(all[index[key]].At, address(e))
		}
	}
	if !slices.ContainsFunc(all, func(f Files) bool { return f.Certificate != "" }) {
		return nil, errNoFile
	}
	return d.remembered(all, nil)
}

// record is the content of RecordFile. Stored files have the first certificate at their top level.
type record struct {
	Files
	Others []Files `json:",omitempty"`
}

// remembered stores an answer, or returns the last one.
func (d Daemon) remembered(all []Files, err error) ([]Files, error) {
	path := filepath.Join(d.Runner.Spec.Dir, RecordFile)
	var stored *record
	_ = jsonfile.Read(path, &stored) // a damaged record is replaced
	var was []Files
	if stored != nil {
		was = append([]Files{stored.Files}, stored.Others...)
	}
	switch {
	case err != nil && was == nil:
		return nil, errNoFile
	case err != nil:
		return was, nil
	case !reflect.DeepEqual(was, all):
		_ = jsonfile.Write(path, record{all[0], all[1:]}) // without the record, the files are unknown after a stop
	}
	return all, nil
}

func (d Daemon) startedByAgent() bool {
	driver, describes := d.Driver.(daemon.Describer)
	return describes && driver.Software().Own
}

// cutsSessions returns an error if a reload may end sessions.
func (d Daemon) cutsSessions(ctx context.Context) error {
	if d.Guard == nil || len(d.Config.GetReload()) > 0 {
		return nil
	}
	fix, err := d.Guard.ReloadCuts(ctx)
	if fix != "" {
		return diagnosis.Errorf("a reload would end all sessions; fix: %s, and reload it once", fix)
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
