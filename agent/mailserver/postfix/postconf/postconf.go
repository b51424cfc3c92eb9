// Package postconf reads the settings of one Postfix from its files, with defaults and with all
// variables expanded. A repeated question starts no process until a file changes or minutes have passed.
//
// The package must not know what a setting is used for. Begin reading at Reader.Main and Reader.At. A
// Reader is safe for concurrent use. Callers share its results, and must not change them.
package postconf

import (
	"context"
	"maps"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"roster/agent/host/hosttool"
)

// Reader reads the settings of one instance.
type Reader struct {
	folder   string
	ask      hosttool.Ask
	values   *hosttool.Answers[Values]
	services *hosttool.Answers[Services]
}

// New returns the reader for a config folder.
func New(folder string, ask hosttool.Ask) *Reader {
	return &Reader{folder: folder, ask: ask, values: hosttool.NewAnswers[Values](), services: hosttool.NewAnswers[Services]()}
}

// Folder returns the config folder.
func (r *Reader) Folder() string { return r.folder }

// Files returns the paths of main.cf and master.cf.
func (r *Reader) Files() []string {
	return []string{filepath.Join(r.folder, "main.cf"), filepath.Join(r.folder, "master.cf")}
}

// Main returns all parameters, without the options of master.cf.
func (r *Reader) Main(ctx context.Context) (Values, error) { return r.Of(ctx, Service{}) }

// Written returns only the parameters that main.cf sets.
func (r *Reader) Written(ctx context.Context) (Values, error) { return r.read(ctx, "-nx") }

// Of returns all parameters as a service sees them. An option also changes the parameters that refer to it.
func (r *Reader) Of(ctx context.Context, s Service) (Values, error) {
	args := []string{"-x"}
	for _, name := range slices.Sorted(maps.Keys(s.Options)) {
		args = append(args, "-o", name+"="+s.Options[name])
	}
	return r.read(ctx, args...)
}

// Services returns the entries of master.cf.
func (r *Reader) Services(ctx context.Context) (Services, error) {
	return r.services.Get(ctx, hosttool.Stamp(r.Files()...), "", func() (Services, error) {
		entries, err := r.run(ctx, "-Mx")
		if err != nil {
			return nil, err
		}
		options, err := r.read(ctx, "-P")
		return parseServices(entries, options), err
	})
}

// Entry returns an entry of master.cf as one line, with its variables. It starts a process each time.
func (r *Reader) Entry(ctx context.Context, s Service) (string, error) {
	text, err := r.run(ctx, "-M", s.Name+"/"+s.Type)
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return lines[len(lines)-1], err // as in Find
}

// Port is a TCP port of Postfix, with the parameters that are in force there.
type Port struct {
	// Service is zero if master.cf has no such port. Values are then those of Main.
	Service
	Values
}

// At returns the settings of a port. host may be a name or empty, and then matches each address. For
// postscreen, the values include the options of the smtpd to which it passes its clients.
func (r *Reader) At(ctx context.Context, host string, port uint32) (Port, error) {
	all, err := r.Services(ctx)
	if err != nil {
		return Port{}, err
	}
	ip, _ := netip.ParseAddr(host)
	listener := all.at(ip, port)
	values, err := r.Of(ctx, listener)
	if err == nil && listener.Program == "postscreen" {
		both := Values{}
		maps.Copy(both, all.Find(values["smtpd_service_name"], "pass").Options)
		maps.Copy(both, listener.Options)
		values, err = r.Of(ctx, Service{Options: both})
	}
	return Port{listener, values}, err
}

func (r *Reader) read(ctx context.Context, args ...string) (Values, error) {
	return r.values.Get(ctx, hosttool.Stamp(r.Files()...), strings.Join(args, "\n"), func() (Values, error) {
		text, err := r.run(ctx, args...)
		return parseValues(text), err
	})
}

func (r *Reader) run(ctx context.Context, args ...string) (string, error) {
	return r.ask(ctx, slices.Concat([]string{"postconf", "-c", r.folder}, args)...)
}
