package stalwart

import (
	"context"
	"errors"
	"time"

	"roster/agent/health/check"
	"roster/agent/mailserver/stalwart/control"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/agent/mailserver/stalwart/v016/hearing"
	"roster/internal/health/checkpart"
)

// Parts returns the parts of the default check.
func (d *Driver) Parts() []checkpart.Part { return d.parts }

// checkParts returns the parts that run beside HealthCheck, which only reads. A write that leaves
// something behind until it expires has a longer interval.
func (d *Driver) checkParts() []checkpart.Part {
	return []checkpart.Part{
		{Name: checkpart.StoreWrite, Does: "changes an entry in the database", Try: d.writing(d.control.WriteEntry), Interval: 5 * time.Second},
		{Name: checkpart.MemoryWrite, Does: "writes to the in-memory store", Try: d.writing(control.WriteMemory), Interval: 10 * time.Second},
		{Name: checkpart.BlobWrite, Does: "writes and reads a blob", Try: d.writing(control.WriteBlob), Interval: 30 * time.Second},
		{Name: checkpart.Hearing, Does: "hears of a change by another node", Try: d.tryHearing, Interval: hearing.Interval, MayNotFit: true},
	}
}

// writing returns Part.Try for a write.
func (d *Driver) writing(write func(context.Context, registry.Client) error) func(context.Context, checkpart.Attempt) error {
	return func(ctx context.Context, attempt checkpart.Attempt) error {
		if attempt.Observes {
			return checkpart.NotTried("the agent only observes, so it writes nothing")
		}
		p := d.local.Current(ctx)
		if d.control.IsRetired(ctx, p) {
			return checkpart.NotTried("%v", control.ErrRetired)
		}
		return resultOfWrite(write(ctx, d.local.API(p)))
	}
}

func (d *Driver) tryHearing(ctx context.Context, attempt checkpart.Attempt) error {
	p := d.local.Current(ctx)
	switch series, err := d.control.Series(ctx, p); {
	case err != nil:
		return checkpart.NotTried("%v", err)
	case series != local.V016:
		return checkpart.NotTried("only Stalwart 0.16 needs it")
	}
	return d.v016.Try(ctx, p, attempt)
}

// resultOfWrite leaves a part untried if the request did not reach the store. That is so with a refused
// login, a missing permission or a limit. The probes report a process that does not answer.
func resultOfWrite(err error) error {
	if err == nil || errors.Is(err, check.ErrUnhealthy) {
		return err
	}
	return checkpart.NotTried("%v", err)
}
