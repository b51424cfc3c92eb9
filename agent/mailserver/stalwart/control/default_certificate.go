package control

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/diagnosis"
)

// A Stalwart before 1.2.2 that loads an expired certificate file deletes that certificate from the settings of
// all nodes. A helper does so too, before it answers, so the agent of a spare cannot prevent or undo it. But
// Stalwart cannot delete the default certificate, because the system settings refer to it. So the agent of a
// running node makes the only certificate the default. Stalwart serves that one to all clients in either case.
// This holds for all versions, since a spare may have an older one.

const (
	// WarnNoDefaultCertificate is the code of the advice that the agent could not do that.
	WarnNoDefaultCertificate = "STALWART_NO_DEFAULT_CERTIFICATE"
	// readDefaultEvery is the pause between two reads of the certificates.
	readDefaultEvery = time.Minute
	// retryDefaultAfter is the pause after a failed change.
	retryDefaultAfter = 10 * time.Minute
)

// defaultCertificate is what is known about the default certificate.
type defaultCertificate struct {
	isMissing occasional[bool]
	// tried is nil before the first change.
	tried atomic.Pointer[defaultAttempt]
}

type defaultAttempt struct {
	at  time.Time
	err error
}

func (c *defaultCertificate) last() defaultAttempt {
	if tried := c.tried.Load(); tried != nil {
		return *tried
	}
	return defaultAttempt{}
}

func (a defaultAttempt) mustWait() bool { return a.err != nil && time.Since(a.at) < retryDefaultAfter }

// ObserveDefaultCertificate asks for a Set if a certificate must become the default.
func (ctl *Control) ObserveDefaultCertificate(ctx context.Context, p local.Process, o *daemon.Observation) {
	c, a := &ctl.certificate, ctl.api(p)
	last := c.last()
	// A read from before the last change does not count.
	isMissing := c.isMissing.latest(ctx, fmt.Sprint(p.ID, last.at), func(ctx context.Context) (time.Duration, bool) {
		ctx, cancel := context.WithTimeout(ctx, local.ObserveWithin)
		defer cancel()
		id, err := a.missingDefault(ctx)
		if err != nil { // the check reports a lost store and a refused login
			return verifySoon, false
		}
		return readDefaultEvery, id != ""
	})
	if isMissing && o.Running && !last.mustWait() {
		o.Unfinished = true
	}
	if c.isMissing.result() {
		o.AddAdvice(WarnNoDefaultCertificate, last.err)
	}
}

// LacksDefaultCertificate reports whether the last observation has found work for SetDefaultCertificate.
func (ctl *Control) LacksDefaultCertificate() bool {
	return ctl.certificate.isMissing.result() && !ctl.certificate.last().mustWait()
}

// SetDefaultCertificate makes the only certificate the default. A failure must not fail the services, so the
// next observation reports it.
func (ctl *Control) SetDefaultCertificate(ctx context.Context, p local.Process) {
	ctx, cancel := context.WithTimeout(ctx, local.ObserveWithin)
	defer cancel()
	a := ctl.api(p)
	id, err := a.missingDefault(ctx)
	if id != "" {
		err = a.Change(ctx, registry.System, "singleton", object{"defaultCertificateId": id})
	}
	if err != nil {
		err = diagnosis.Errorf("Stalwart's certificate is not its default, so a node with an expired file may delete it for all nodes: %w; "+
			"fix: set `defaultCertificateId` in Stalwart's x:SystemSettings", err)
	}
	ctl.certificate.tried.Store(&defaultAttempt{time.Now(), err})
}

// missingDefault returns the id of the only certificate, if that is a file and there is no default. Otherwise it returns "".
func (a api) missingDefault(ctx context.Context) (id string, err error) {
	system, err := a.Singleton(ctx, registry.System)
	if err != nil || system.Text("defaultCertificateId") != "" {
		return "", err
	}
	all, err := a.List(ctx, registry.Certificate)
	if err != nil || len(all) != 1 || all[0].Inner("certificate").Text("filePath") == "" {
		return "", err
	}
	return all[0].Text("id"), nil
}
