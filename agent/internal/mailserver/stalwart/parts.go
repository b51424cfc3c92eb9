package stalwart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"roster/agent/check"
	"roster/agent/internal/mailserver/stalwart/hearing"
	"roster/internal/health/checkpart"
)

// markerName is the name of what the parts keep in Stalwart.
const markerName = "roster-check"

// Parts returns the parts of the default check.
func (d *Driver) Parts() []checkpart.Part { return d.parts }

// checkParts returns the parts that run beside HealthCheck, which only reads. A write that leaves
// something behind until it expires has a longer interval.
func (d *Driver) checkParts() []checkpart.Part {
	entry := &ownEntry{node: d.nodeName(), listsPush: serves(d.spec.Services, push)}
	d.hearing.Node, d.hearing.Times = d.nodeName(), hearing.UsualTimes
	return []checkpart.Part{
		{Name: checkpart.StoreWrite, Does: "changes an entry in the database", Try: d.writing(entry.write), Interval: 5 * time.Second},
		{Name: checkpart.MemoryWrite, Does: "writes to the in-memory store", Try: d.writing(writeMemory), Interval: 10 * time.Second},
		{Name: checkpart.BlobWrite, Does: "writes and reads a blob", Try: d.writing(writeBlob), Interval: 30 * time.Second},
		{Name: checkpart.Hearing, Does: "hears of a change by another node", Try: d.tryHearing, Interval: hearing.Interval, MayNotFit: true},
	}
}

// nodeName names this node in what it stores in Stalwart.
func (d *Driver) nodeName() string { return cmp.Or(d.spec.Node, "agent") }

// writing returns Part.Try for a write.
func (d *Driver) writing(write func(context.Context, api) error) func(context.Context, checkpart.Attempt) error {
	return func(ctx context.Context, attempt checkpart.Attempt) error {
		d.attempt.Store(&attempt)
		if attempt.Observes {
			return checkpart.NotTried("the agent only observes, so it writes nothing")
		}
		a := d.api(d.currentProcess(ctx))
		if err := d.need016(ctx, a); err != nil {
			return err
		}
		return resultOfWrite(write(ctx, a))
	}
}

// need016 returns ErrNotTried unless a process is known to be of 0.16.
func (d *Driver) need016(ctx context.Context, a api) error {
	v, err := d.versionAt(ctx, a)
	if err != nil {
		return checkpart.NotTried("%v", err)
	}
	if _, is := v.(v016); !is {
		return checkpart.NotTried("it needs Stalwart 0.16")
	}
	return nil
}

// failedWrite is the failure of a write to the named store. It replaces ErrStore, whose text is about reads.
func failedWrite(store string, err error) error {
	switch {
	case isTimeout(err):
		return fmt.Errorf("%w: a write to Stalwart's %s does not end in time", check.ErrUnhealthy, store)
	case errors.Is(err, ErrStore):
		return fmt.Errorf("%w: Stalwart cannot write to its %s; its log has the cause", check.ErrUnhealthy, store)
	}
	return err
}

// resultOfWrite leaves a part untried if the request did not reach the store. That is so with a refused
// login, a missing permission or a limit. The probes report a process that does not answer.
func resultOfWrite(err error) error {
	if err == nil || errors.Is(err, check.ErrUnhealthy) {
		return err
	}
	return checkpart.NotTried("%v", err)
}
