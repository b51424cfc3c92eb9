package supervisor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/agent/host/procwatch"
	"roster/proto/pause"
)

const (
	// applyAfter is how long apply waits for a new instance to listen before it
	// runs the apply command anyway.
	applyAfter = 10 * time.Second
	// closeWithin is how long the ports of an instance may stay open after it has ended.
	closeWithin = time.Second
)

// startAgain starts an instance if none runs.
func (d *Driver) startAgain(ctx context.Context, services []string) error {
	if err := d.mayStart(ctx, false); err != nil {
		return err
	}
	name := "a"
	if last := d.current().Serving; last != nil {
		name = last.Name
		d.runner.EndLeftovers(ctx, *last)
	}
	if err := d.awaitFreePorts(ctx, services); err != nil {
		return err
	}
	return d.start(ctx, name, services, func(r *record, i *Instance) { r.Serving = i })
}

func (d *Driver) mayStart(ctx context.Context, replaces bool) error {
	if may := d.control.Spec.MayStart; may != nil {
		return may(ctx, replaces)
	}
	return nil
}

// awaitFreePorts waits a moment for the ports of the services to close. A process counts as
// ended before its last thread has closed them.
func (d *Driver) awaitFreePorts(ctx context.Context, services []string) error {
	ctx, cancel := context.WithTimeout(ctx, closeWithin)
	defer cancel()
	for tries := 0; ; tries++ {
		err := d.portsTaken(services, nil)
		if !errors.Is(err, daemon.ErrPortTaken) || !pause.For(ctx, pause.Doubled(2*time.Millisecond, 100*time.Millisecond, tries)) {
			return err
		}
	}
}

func (d *Driver) start(ctx context.Context, name string, services []string, as func(*record, *Instance)) error {
	i := Instance{Name: name, Services: services, Unapplied: len(d.control.GetApply()) > 0}
	return d.runner.Start(ctx, i, func(i Instance) error {
		r := d.current()
		as(&r, &i)
		return d.put(r)
	})
}

// replaceInstance replaces the running instance with one for the given services.
func (d *Driver) replaceInstance(ctx context.Context, old Instance, services []string) error {
	// Check the ports before the old instance is stopped. If the new one cannot
	// listen, the old one continues.
	if err := d.portsTaken(services, &old); err != nil {
		return err
	}
	if err := d.mayStart(ctx, true); err != nil {
		return err
	}
	if !d.config.Overlap {
		if err := d.retire(ctx); err != nil {
			return err
		}
		return d.startAgain(ctx, services)
	}
	name := "a"
	if old.Name == "a" {
		name = "b"
	}
	if err := d.start(ctx, name, services, func(r *record, i *Instance) { r.Next = i }); err != nil {
		return err
	}
	return d.switchToNext(ctx)
}

// finish completes a replacement that an earlier Set began, maybe in an earlier
// agent process.
func (d *Driver) finish(ctx context.Context, want daemon.Set) error {
	if err := d.endOld(ctx); err != nil {
		return err
	}
	r := d.current()
	if r.Next == nil {
		return nil
	}
	next, useful, err := d.look(ctx, r.Next)
	if err == nil && useful && !d.fits(next, want) {
		var served bool
		_, served, err = d.look(ctx, r.Serving)
		useful = !served // use the new instance if the old one does not run
	}
	switch {
	case err != nil:
		return err
	case useful:
		return d.switchToNext(ctx)
	}
	return d.dropNext(ctx)
}

// switchToNext waits until the next instance listens on all ports of its services,
// and then ends the old one. If the new one stops making progress, the old one keeps serving.
func (d *Driver) switchToNext(ctx context.Context) error {
	r := d.current()
	_, served, err := d.look(ctx, r.Serving)
	if err != nil {
		return err
	}
	if served {
		within, stop := procwatch.WhileProgressing(ctx, r.Next.ID, d.control.Spec.StartAdvanced)
		defer stop()
		if err := d.awaitPorts(within, *r.Next, d.listensEverywhere); err != nil {
			if ctx.Err() != nil {
				return context.Cause(ctx) // both instances continue, and the next Set decides
			}
			return errors.Join(fmt.Errorf("the old instance serves on, since the new one does not: %w", err), d.dropNext(ctx))
		}
	}
	if err := d.put(record{Want: r.Want, Serving: r.Next, Ending: r.Serving}); err != nil {
		return err
	}
	return d.endOld(ctx)
}

// awaitPorts waits until listens reports true for an instance. It returns an
// error if the instance ends or ctx ends.
func (d *Driver) awaitPorts(ctx context.Context, i Instance, listens func(Instance) (bool, error)) error {
	for tries := 0; ; tries++ {
		now, alive, err := d.runner.Look(ctx, i)
		if err == nil && !alive {
			return fmt.Errorf("it has ended: %s", d.runner.ExitReason(ctx, i))
		}
		if err == nil {
			if ok, err := listens(now); ok || err != nil {
				return err
			}
		}
		if !pause.For(ctx, pause.Doubled(10*time.Millisecond, 500*time.Millisecond, tries)) {
			return errors.Join(fmt.Errorf("it does not listen on the ports of %v (%w); see %s", i.Services, context.Cause(ctx), d.control.LogPath()), err)
		}
	}
}

// apply tells the running daemon which services to serve. It also runs after
// each start, because the command may have changed something outside the
// daemon, such as a firewall.
func (d *Driver) apply(ctx context.Context, open []string) error {
	if len(d.control.GetApply()) == 0 {
		return nil
	}
	r := d.current()
	i, _, err := d.look(ctx, r.Serving)
	if err != nil {
		return err
	}
	if !i.Unapplied && slices.Equal(i.Services, open) {
		if listens, err := d.listensEverywhere(i); listens || err != nil {
			return err
		}
	}
	if i.Unapplied {
		// A daemon that is still starting may not accept commands or signals
		// yet.
		within, cancel := context.WithTimeout(ctx, applyAfter)
		defer cancel()
		if err := d.awaitPorts(within, i, d.listensSomewhere); err != nil && within.Err() == nil {
			return err
		}
	}
	note := func(unapplied bool) error {
		next := i
		next.Services, next.Unapplied = open, unapplied
		r.Serving = &next
		return d.put(r)
	}
	if err := note(true); err != nil {
		return err
	}
	if err := d.control.Run(ctx, d.control.GetApply(), append(i.env(), command.ServicesVariable(open))...); err != nil {
		return fmt.Errorf("apply: %w", err)
	}
	return note(false)
}
