// Package mailcert watches the certificates of one mail daemon: those that its ports serve, and the
// one in its file. It reloads the daemon after a renewal. It must not know who gets clients. Begin
// reading at Watch.Run. A Watch is safe for concurrent use.
package mailcert

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// readEvery is how often the files are read. New content counts from the second read, since a
	// renewal writes two files.
	readEvery = 2 * time.Second
	// askEvery is how often the daemon is asked for the names of its files.
	askEvery = time.Minute
	// reloadEvery is the pause before the reload for one file is repeated.
	reloadEvery = 5 * time.Minute
)

var errNotLoaded = errors.New("it serves the old certificate after a reload; fix: read its log")

// Config describes one daemon.
type Config struct {
	// Ports are those with TLS.
	Ports  []uint32
	Daemon Daemon
	// Reloads is true if a renewal causes a reload. MayReload returns why that must wait, or nil.
	Reloads   bool
	MayReload func() error
	// ProbedWithin is the longest time between two probes of a port that serves.
	ProbedWithin time.Duration
	// Report gets all certificates. It is called often, and must not call the Watch.
	Report func([]*v1.MailCertificate)
}

// Watch follows the certificates of one daemon.
type Watch struct {
	cfg Config

	mu     sync.Mutex
	served map[uint32]handshake
	// file is nil before the first read.
	file        *file
	reloadError error
}

type handshake struct {
	leaf *x509.Certificate
	at   time.Time
}

// New returns a Watch. It starts nothing.
func New(cfg Config) *Watch { return &Watch{cfg: cfg, served: map[uint32]handshake{}} }

// Saw takes the certificate of a handshake. It reports before it returns, so that a service is
// never ready before its certificate is known.
func (w *Watch) Saw(port uint32, leaf *x509.Certificate) {
	w.update(func() { w.served[port] = handshake{leaf, time.Now()} })
}

// update makes a change, and reports. It returns whether a port serves an older certificate than
// the file has.
func (w *Watch) update(change func()) (behind bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change()
	maps.DeleteFunc(w.served, func(_ uint32, h handshake) bool { return time.Since(h.at) > w.cfg.ProbedWithin })
	all := describe(w.cfg.Ports, w.served, w.file, time.Now())
	for _, c := range all {
		c.ReloadError, behind = text(w.reloadError), behind || c.GetFileIsNewer()
	}
	w.cfg.Report(all)
	return behind
}

// settings is what the daemon has said about its config.
type settings struct {
	names Files
	err   error
	// unsafe says why a reload would cut sessions.
	unsafe error
	asked  time.Time
	// served is true if a port served at that time.
	served bool
}

func (w *Watch) ask(ctx context.Context) settings {
	s := settings{asked: time.Now(), served: w.serves()}
	if s.names, s.err = w.cfg.Daemon.files(ctx); w.cfg.Reloads {
		s.unsafe = w.cfg.Daemon.cutsSessions(ctx)
	}
	return s
}

// Once reads the files, and reports. It does not reload.
func (w *Watch) Once(ctx context.Context) {
	if len(w.cfg.Ports) > 0 {
		is := w.ask(ctx)
		w.update(func() { w.file, w.reloadError = parse(read(is.names, is.err), w.cfg.Reloads), is.unsafe })
	}
}

// Run reads the files and reloads the daemon, until ctx ends.
func (w *Watch) Run(ctx context.Context) {
	var (
		is    settings
		last  content
		tried attempt
	)
	for ; len(w.cfg.Ports) > 0 && ctx.Err() == nil; pause.For(ctx, readEvery) {
		if time.Since(is.asked) >= askEvery || is.served != w.serves() { // Stalwart answers only while it runs
			is = w.ask(ctx)
		}
		now, failure := read(is.names, is.err), is.unsafe
		switch was := w.file; { // only this goroutine changes it
		case was != nil && was.content == now:
			// Members have heard of the file one read ago, so they can forbid the reload.
			if w.cfg.Reloads {
				failure = cmp.Or(w.follow(ctx, &tried), failure)
			}
		case was == nil || now == last:
			tried = attempt{repairs: was != nil && was.fault != ""}
			w.update(func() { w.file = parse(now, w.cfg.Reloads) })
		}
		last = now
		w.update(func() { w.reloadError = failure })
	}
}

// follow reloads a daemon that lacks the certificate in its file, and returns why that fails.
func (w *Watch) follow(ctx context.Context, tried *attempt) error {
	if behind := w.update(func() {}); behind {
		tried.repairs = false
		return w.reload(ctx, tried)
	}
	// A daemon that has started with a wrong key serves no certificate at all.
	if tried.repairs && !w.serves() && w.file.unserved(time.Now()).GetValidity().Accepted() {
		once := attempt{}
		_ = w.reload(ctx, &once) // it may not run
		tried.repairs = once.at.IsZero()
	}
	return nil
}

func (w *Watch) serves() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.served) > 0
}

// attempt is the last reload for one file.
type attempt struct {
	at  time.Time
	err error
	// repairs is true if the file has replaced an unusable one.
	repairs bool
}

// reload reloads the daemon if that is due. It returns why the daemon has the old certificate, or nil
// while the next probe may still confirm the new one.
func (w *Watch) reload(ctx context.Context, last *attempt) error {
	if time.Since(last.at) >= reloadEvery {
		if err := w.cfg.MayReload(); err != nil {
			return err
		}
		if err := w.cfg.Daemon.cutsSessions(ctx); err != nil {
			return err
		}
		last.err = w.cfg.Daemon.reload(ctx)
		last.at = time.Now()
	}
	switch {
	case last.err != nil:
		return fmt.Errorf("the reload failed: %w", last.err)
	case time.Since(last.at) > w.cfg.ProbedWithin:
		return errNotLoaded
	}
	return nil
}

func text(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
