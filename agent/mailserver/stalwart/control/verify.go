package control

import (
	"context"
	"errors"
	"fmt"
	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/diagnosis"
	"time"
)

const (
	// verifyEvery is the pause between two tests of a process's API. New objects can show new differences.
	verifyEvery = 10 * time.Minute
	// verifySoon is the pause while the process does not serve yet, or cannot reach its database.
	verifySoon = 5 * time.Second
)

// verification is the result of such a test.
type verification struct {
	// unknown is what the process lacks. unchecked is why the check cannot test its in-memory store.
	unknown, unchecked error
}

// addVerification reports what Roster cannot read from a process. Most callers ignore a failed read, since the
// check reports a lost store and a refused login. So this is the one place that reports other causes.
func (ctl *Control) addVerification(ctx context.Context, p local.Process, a processAPI, o *daemon.Observation) {
	last := ctl.verified.latest(ctx, fmt.Sprint(p.ID), a.verification)
	o.AddAdvice(WarnUnknownAPI, ctl.Undrivable(last.unknown))
	o.AddAdvice(WarnMemoryUnchecked, last.unchecked)
}

// verification tests the API, and returns the pause before the next test.
func (a processAPI) verification(ctx context.Context) (pause time.Duration, v verification) {
	if err := a.ReadStore(ctx); err != nil && !errors.Is(err, registry.ErrUnknown) || a.series == "" {
		return verifySoon, v
	}
	if err := a.verify(ctx, a.series); errors.Is(err, registry.ErrUnknown) {
		v.unknown = err
	}
	if err := a.ReadMemory(ctx); errors.Is(err, admin.ErrNoLocks) && a.needSeparate(ctx, registry.InMemoryStore) == nil {
		v.unchecked = diagnosis.Errorf("%w; fix: let the account of `stalwart.admin` create and lock files by WebDAV", err)
		return time.Minute, v // the warning should end soon after the repair
	}
	return verifyEvery, v
}

// verify reads all kinds of settings that Roster needs in a series.
func (a api) verify(ctx context.Context, series local.Series) error {
	if series == local.V016 {
		return a.Verify(ctx, registry.IndexQueue)
	}
	return a.Verify(ctx)
}

// Undrivable adds the fix to an error that is a registry.ErrUnknown. It returns others as they are.
func (ctl *Control) Undrivable(err error) error {
	if !errors.Is(err, registry.ErrUnknown) {
		return err
	}
	return diagnosis.Errorf("%w; fix: upgrade Roster, or %s", err, ctl.wayBack())
}

// wayBack says what an operator can do with a Stalwart that Roster cannot drive.
func (ctl *Control) wayBack() string {
	if ctl.Unit() != nil && ctl.Spec.Owner != "" { // without an owner, no agent has it yet
		return "give Stalwart back to its unit with `roster agent give-back`"
	}
	if ctl.Unit() != nil {
		return "leave out --take-over"
	}
	return "install a version of Stalwart that it knows"
}
