// Package mailcert watches the certificates of one mail daemon: those that its ports serve, and those
// in its files. It reloads the daemon after a renewal. It must not know who gets clients. Begin
// reading at Watch.Run. A Watch is safe for concurrent use.
package mailcert

import (
	"cmp"
	"context"
	"crypto/x509"
	"maps"
	"reflect"
	"strings"
	"sync"
	"time"

	"roster/agent/health/probe"
	"roster/agent/host/jsonfile"
	"roster/internal/diagnosis"
	"roster/internal/slice"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// readEvery is how often the files are read. New content counts from the second read, since a
	// renewal writes two files.
	readEvery = 2 * time.Second
	// askEvery is how often the daemon is asked for the names of its files.
	askEvery = time.Minute
)

// Config describes one daemon.
type Config struct {
	// Endpoints is a result of Secure. Chain makes an extra handshake with one of them, like probe.Prober.Chain.
	Endpoints []*v1.Endpoint
	Chain     func(ctx context.Context, e *v1.Endpoint, name string, key x509.PublicKeyAlgorithm) []*x509.Certificate
	Daemon    Daemon
	// Reloads is true if a renewal causes a reload. MayReload returns why that must wait, or nil.
	Reloads   bool
	MayReload func() error
	// ByDefault means that the operator has not asked for reloads. An obstacle is then reported only
	// while the daemon serves an older certificate.
	ByDefault bool
	// ProbedWithin is the longest time between two probes of a port that serves.
	ProbedWithin time.Duration
	// Report gets all certificates. It is called often, and must not call the Watch.
	Report func([]*v1.MailCertificate)
}

// isDemanded reports whether the operator relies on reloads.
func (c Config) isDemanded() bool { return c.Reloads && !c.ByDefault }

// Watch follows the certificates of one daemon.
type Watch struct {
	cfg Config

	mu sync.Mutex
	// Only Run or Once changes facts.files, so they may read it without the lock.
	facts facts
	trust *trust
	// verdicts is replaced, and never changed.
	verdicts    []verdict
	reloadError error
}

// New returns a Watch. It starts nothing.
func New(cfg Config) *Watch {
	k := facts{endpoints: cfg.Endpoints, name: cfg.Daemon.Config.GetCertificateName(), probed: map[string]handshake{}, extra: map[string]extra{}}
	return &Watch{cfg: cfg, facts: k, trust: readTrust(cfg.Daemon.Runner.Spec.Dir)}
}

// Saw is the OnHandshake of each prober of the daemon. It reports the handshake before it returns, so
// that a service is never ready before its certificate is known.
func (w *Watch) Saw(h probe.Handshake) {
	w.update(func() {
		if !w.facts.probed[h.Address].chain.equal(h.Chain) {
			w.facts.forgetExtras()
		}
		place := strings.TrimSpace("served at " + h.Address + " " + h.Name)
		w.facts.probed[h.Address] = handshake{chain: h.Chain, name: h.Name, place: place, at: time.Now()}
	})
}

// update makes a change, judges all certificates, and reports.
func (w *Watch) update(change func()) []verdict {
	w.mu.Lock()
	defer w.mu.Unlock()
	change()
	now := time.Now()
	maps.DeleteFunc(w.facts.probed, func(_ string, h handshake) bool { return now.Sub(h.at) > w.cfg.ProbedWithin })
	w.verdicts = slice.Map(w.facts.pairs(), func(p pair) verdict {
		return verdict{p, p.describe(w.trust.judge(p, now), w.facts.name, now), w.trust.isDialled(p, w.facts.name, now)}
	})
	harmful := harm(w.verdicts)
	for _, v := range w.verdicts {
		if v.report.GetFileIsNewer() {
			v.report.ReloadError, v.report.ReloadDiagnosis = diagnosis.Of(cmp.Or(v.obstacle(harmful), w.reloadError)).Stored()
		} else if v.report != nil && !w.cfg.ByDefault {
			v.report.ReloadError, v.report.ReloadDiagnosis = diagnosis.Of(w.reloadError).Stored()
		}
	}
	w.cfg.Report(merge(w.verdicts))
	return w.verdicts
}

// settings is what the daemon has said about its config.
type settings struct {
	names []Files
	err   error
	// unsafe says why a reload would cut sessions.
	unsafe error
	asked  time.Time
	// served is true if a port served at that time.
	served bool
}

func (w *Watch) ask(ctx context.Context) settings {
	s := settings{asked: time.Now(), served: w.serves()}
	if s.names, s.err = w.cfg.Daemon.files(ctx, w.cfg.Endpoints); w.cfg.isDemanded() {
		s.unsafe = w.cfg.Daemon.cutsSessions(ctx)
	}
	return s
}

// Once reads the files, and reports. It does not reload.
func (w *Watch) Once(ctx context.Context) {
	if len(w.cfg.Endpoints) == 0 {
		return
	}
	is := w.ask(ctx)
	files := parseAll(readAll(is.names, is.err), nil, w.cfg.isDemanded())
	w.update(func() { w.facts.files, w.reloadError = files, is.unsafe })
	for range mostAtOnce {
		w.shakeHands(ctx)
	}
}

// Run reads the files and reloads the daemon, until ctx ends.
func (w *Watch) Run(ctx context.Context) {
	var (
		is            settings
		last, inForce []content
		tried         attempt
		lastExtra     time.Time
	)
	for ; len(w.cfg.Endpoints) > 0 && ctx.Err() == nil; pause.For(ctx, readEvery) {
		if time.Since(is.asked) >= askEvery || is.served != w.serves() { // Stalwart answers only while it runs
			is = w.ask(ctx)
		}
		now, failure := readAll(is.names, is.err), is.unsafe
		switch {
		case reflect.DeepEqual(now, inForce):
			// Members have heard of the files one read ago, so they can forbid the reload.
			if w.cfg.Reloads {
				failure = cmp.Or(w.follow(ctx, &tried), failure)
			}
		case inForce == nil || reflect.DeepEqual(now, last):
			files := parseAll(now, w.facts.files, w.cfg.isDemanded())
			inForce, tried = now, tried.after(w.facts.files, files)
			w.update(func() { w.facts.files = files })
		default:
			is.asked = time.Time{} // a bundle may have another number of keys now
		}
		last = now
		w.update(func() { w.reloadError = failure })
		isReloading := time.Since(tried.at) < readEvery
		if !isReloading && time.Since(lastExtra) >= extraEvery && w.shakeHands(ctx) {
			lastExtra = time.Now()
		}
		w.saveTrust()
	}
}

// saveTrust writes without the lock, so that a slow disk delays no probe.
func (w *Watch) saveTrust() {
	w.mu.Lock()
	places := w.trust.toSave()
	w.mu.Unlock()
	if places != nil && jsonfile.Write(w.trust.path, places) != nil {
		w.update(func() { w.trust.unsaved = true })
	}
}

func (w *Watch) serves() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.facts.probed) > 0
}

func text(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
