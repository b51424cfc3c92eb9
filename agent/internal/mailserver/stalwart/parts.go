package stalwart

import (
	"context"
	"errors"
	"time"

	"roster/agent/check"
	"roster/agent/internal/mailserver/stalwart/admin"
	"roster/agent/internal/mailserver/stalwart/hearing"
	"roster/agent/internal/mailserver/stalwart/local"
	"roster/agent/internal/mailserver/stalwart/v016"
	"roster/internal/health/checkpart"
)

// Parts returns the parts of the default check.
func (d *Driver) Parts() []checkpart.Part { return d.parts }

// checkParts returns the parts that run beside HealthCheck, which only reads. A write that leaves
// something behind until it expires has a longer interval.
func (d *Driver) checkParts() []checkpart.Part {
	return []checkpart.Part{
		{Name: checkpart.StoreWrite, Does: "changes an entry in the database", Try: d.writing(d.v016.WriteEntry), Interval: 5 * time.Second},
		{Name: checkpart.MemoryWrite, Does: "writes to the in-memory store", Try: d.writing(v016.WriteMemory), Interval: 10 * time.Second},
		{Name: checkpart.BlobWrite, Does: "writes and reads a blob", Try: d.writing(v016.WriteBlob), Interval: 30 * time.Second},
		{Name: checkpart.Hearing, Does: "hears of a change by another node", Try: d.tryHearing, Interval: hearing.Interval, MayNotFit: true},
	}
}

// writing returns Part.Try for a write.
func (d *Driver) writing(write func(context.Context, admin.Client) error) func(context.Context, checkpart.Attempt) error {
	return func(ctx context.Context, attempt checkpart.Attempt) error {
		if attempt.Observes {
			return checkpart.NotTried("the agent only observes, so it writes nothing")
		}
		a, err := d.need016(ctx, d.local.Current(ctx))
		if err != nil {
			return err
		}
		return resultOfWrite(write(ctx, a))
	}
}

func (d *Driver) tryHearing(ctx context.Context, attempt checkpart.Attempt) error {
	p := d.local.Current(ctx)
	if _, err := d.need016(ctx, p); err != nil {
		return err
	}
	return d.v016.TryHearing(ctx, p, attempt)
}

// need016 returns the client for a process, or ErrNotTried unless that process is known to be of 0.16.
func (d *Driver) need016(ctx context.Context, p local.Process) (admin.Client, error) {
	v, a, err := d.reach(ctx, p)
	if err != nil {
		return a, checkpart.NotTried("%v", err)
	}
	if v != d.v016 {
		return a, checkpart.NotTried("it needs Stalwart 0.16")
	}
	return a, nil
}

// resultOfWrite leaves a part untried if the request did not reach the store. That is so with a refused
// login, a missing permission or a limit. The probes report a process that does not answer.
func resultOfWrite(err error) error {
	if err == nil || errors.Is(err, check.ErrUnhealthy) {
		return err
	}
	return checkpart.NotTried("%v", err)
}
