package supervisor

import (
	"context"
	"fmt"
	"slices"

	v1 "roster/proto/roster/v1"
)

// stop ends all instances of the daemon. It keeps the last one in the record
// only if the daemon may start again without this driver.
func (d *Driver) stop(ctx context.Context) error {
	last := d.current().Serving
	if err := d.endOld(ctx); err != nil {
		return err
	}
	if err := d.dropNext(ctx); err != nil {
		return err
	}
	if err := d.retire(ctx); err != nil {
		return err
	}
	if n := d.acceptedLate(ctx); n > 0 {
		return fmt.Errorf("messages that it accepted while it was being stopped: %d; it is started again to deliver them", n)
	}
	if !d.config.MayStartItself {
		last = nil
	}
	return d.put(record{Serving: last})
}

// AllowQueuedMail implements daemon.QueueGuard.
func (d *Driver) AllowQueuedMail(allowed bool) { d.mayLeaveMail.Store(allowed) }

// acceptedLate returns how many messages a stopped daemon has left on this host,
// although its queue was empty when the stop began. The daemon counts as crashed until
// they are delivered.
func (d *Driver) acceptedLate(ctx context.Context) uint32 {
	if d.mayLeaveMail.Load() || !d.hasLocalQueue() || !d.current().Want.Runs() {
		return 0
	}
	if n, err := d.control.Queued(ctx); err == nil && n != nil {
		return *n
	}
	return 0 // many daemons cannot count while they are stopped
}

// hasLocalQueue reports whether the daemon keeps accepted messages on this host only.
func (d *Driver) hasLocalQueue() bool {
	return slices.ContainsFunc(d.control.Spec.Services, (*v1.ServiceClaim).GetLocalQueue)
}

// dropNext ends the next instance, if there is one.
func (d *Driver) dropNext(ctx context.Context) error {
	r := d.current()
	if r.Next == nil {
		return nil
	}
	if err := d.runner.End(ctx, *r.Next); err != nil {
		return err
	}
	r.Next = nil
	return d.put(r)
}

// retire ends the serving instance, if there is one.
func (d *Driver) retire(ctx context.Context) error {
	r := d.current()
	if r.Serving == nil {
		return nil
	}
	if err := d.settle(ctx, *r.Serving); err != nil {
		return err
	}
	// After the request to end, the instance cannot serve again.
	r.Serving, r.Ending = nil, r.Serving
	if err := d.put(r); err != nil {
		return err
	}
	return d.endOld(ctx)
}

// endOld ends the instance that is marked as Ending, if there is one.
func (d *Driver) endOld(ctx context.Context) error {
	r := d.current()
	if r.Ending == nil {
		return nil
	}
	if r.Serving != nil { // a new instance has replaced it, but it may still have sessions
		if err := d.settle(ctx, *r.Ending); err != nil {
			return err
		}
	}
	if err := d.runner.End(ctx, *r.Ending); err != nil {
		return err
	}
	r.Ending = nil
	return d.put(r)
}

func (d *Driver) settle(ctx context.Context, i Instance) error {
	if d.config.Settle == nil {
		return nil
	}
	now, alive, err := d.runner.Look(ctx, i)
	if err != nil || !alive {
		return err
	}
	return d.config.Settle(ctx, now)
}
