package mailcert

import (
	"context"
	"fmt"
	"slices"
	"time"

	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

// reloadEvery is the pause before the reload for the same files is repeated.
const reloadEvery = 5 * time.Minute

var errNotLoaded = diagnosis.Errorf("it serves the old certificate after a reload; fix: read its log")

// attempt is the last reload for the present files.
type attempt struct {
	at  time.Time
	err error
	// repairs is true if a file has replaced an unusable one.
	repairs bool
	// renewed has the places of the files that have changed since the last reload.
	renewed []string
}

// after returns the attempt for new files.
func (a attempt) after(was, now []*file) attempt {
	next := attempt{renewed: a.renewed, repairs: slices.ContainsFunc(was, func(f *file) bool { return f.fault != "" })}
	for _, f := range now {
		if old := fileAt(was, f.place); old != nil && old != f && !slices.Contains(next.renewed, f.place) {
			next.renewed = append(next.renewed, f.place)
		}
	}
	return next
}

// harm returns why a reload would make clients refuse a certificate, or nil. A reload reads all files.
// One that is already served as it is cannot get worse.
func harm(verdicts []verdict) error {
	for _, v := range verdicts {
		mayGetWorse := v.report.GetFromFile() && v.report.GetValidity().Refused()
		isRefused := v.report.GetFileError() != "" || mayGetWorse
		if isRefused && v.file.LoadedBy == "" {
			return diagnosis.Errorf("a reload would also load %s; fix: correct that file first", v.file.Certificate)
		}
	}
	return nil
}

// unproven returns an error if a reload would read a file that the agent cannot prove good.
func unproven(files []*file) error {
	for _, f := range files {
		if fault := parse(f.content, true).fault; fault != "" && f.LoadedBy == "" {
			return diagnosis.Errorf("the agent cannot test %s: %s; fix: reload the daemon yourself", f.Certificate, fault)
		}
	}
	return nil
}

// obstacle returns why a reload is not the fix for a newer file, or nil. harm is that of all files.
func (v verdict) obstacle(harm error) error {
	if v.file.LoadedBy != "" {
		return diagnosis.Errorf("a reload does not read this file; fix: run `%s`", v.file.LoadedBy)
	}
	return harm
}

// needsReload reports whether the daemon lacks the certificate in a file. If no handshake shows that, a
// change of the file decides.
func (a attempt) needsReload(v verdict) bool {
	if v.report.GetFromFile() {
		return v.runs && slices.Contains(a.renewed, v.file.place)
	}
	return v.report.GetFileIsNewer() && v.file.LoadedBy == ""
}

// failsClients reports whether no client can connect until the daemon loads a newer file. A reload is then
// worth the sessions that it ends, since their clients can connect again.
func (v verdict) failsClients() bool {
	return v.isUsual && v.report.GetFileIsNewer() && v.report.GetValidity() == v1.Validity_VALIDITY_EXPIRED
}

// follow reloads a daemon that lacks a certificate in its files, and returns why that fails.
func (w *Watch) follow(ctx context.Context, tried *attempt) error {
	verdicts := w.update(func() {})
	if harm(verdicts) != nil {
		return nil // the reports name the file
	}
	if slices.ContainsFunc(verdicts, tried.needsReload) {
		tried.repairs = false
		return w.reload(ctx, tried, slices.ContainsFunc(verdicts, verdict.failsClients))
	}
	// A daemon that has started with a wrong key serves no certificate at all.
	isAccepted := func(v verdict) bool { return v.report.GetValidity().Accepted() }
	if tried.repairs && !w.serves() && slices.ContainsFunc(verdicts, isAccepted) {
		once := attempt{}
		_ = w.reload(ctx, &once, false) // it may not run
		tried.repairs = once.at.IsZero()
	}
	return nil
}

// reload reloads the daemon if that is due. It returns why the daemon has the old certificate, or nil
// while the next probe may still confirm the new one.
func (w *Watch) reload(ctx context.Context, last *attempt, mayCutSessions bool) error {
	if time.Since(last.at) >= reloadEvery {
		if err := w.cfg.MayReload(); err != nil {
			return err
		}
		if err := unproven(w.facts.files); err != nil {
			return err
		}
		if err := w.cfg.Daemon.cutsSessions(ctx); err != nil && !mayCutSessions {
			return err
		}
		last.err = w.cfg.Daemon.reload(ctx)
		last.at, last.renewed = time.Now(), nil
		w.update(w.facts.forgetExtras)
	}
	switch {
	case last.err != nil:
		return fmt.Errorf("the reload failed: %w", last.err)
	case time.Since(last.at) > w.cfg.ProbedWithin:
		return errNotLoaded
	}
	return nil
}
