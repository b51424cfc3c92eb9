package supervisor

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

// Observe returns the state of the daemon that runs, or that could be taken
// over.
func (d *Driver) Observe(ctx context.Context) (daemon.Observation, error) {
	o, err := d.observe(ctx)
	if err != nil {
		err = fmt.Errorf("daemon %s: %w", d.control.Spec.Name, err)
	}
	return o, err
}

func (d *Driver) observe(ctx context.Context) (daemon.Observation, error) {
	o := daemon.Observation{Services: make(map[string]daemon.Service)}
	for _, s := range d.control.Spec.Services {
		o.Services[s.GetName()] = daemon.Service{}
	}
	if d.closed.Load() {
		return o, daemon.ErrClosed
	}
	if d.damaged != nil {
		return o, d.damaged
	}
	r := d.current()
	o.Unfinished = r.Next != nil || r.Ending != nil
	i := cmp.Or(r.Serving, r.Ending)
	if i != nil {
		now, alive, err := d.runner.Look(ctx, *i)
		if err != nil {
			return o, err
		}
		if o.Running = alive; !alive && r.Serving != nil && (r.Want.Runs() || !d.config.MayStartItself) {
			o.Detail = d.runner.ExitReason(ctx, *i)
		}
		i = &now
	}
	if !o.Running {
		found, err := d.find(ctx, r.Serving)
		if found != nil && err != nil && found.PID == 0 {
			return o, err // systemd or the status script could not tell whether it runs
		}
		if err != nil {
			why := diagnosis.Of(err)
			o.Detail, o.Fix = why.Cause, why.Fix
		}
		if found == nil {
			if o.Crashed = r.Ending == nil && r.Want.Runs(); o.Crashed {
				o.Unfinished = true // Set must be called again
			}
			if o.Crashed || d.hasLocalQueue() { // sendmail adds to the queue of a stopped daemon
				if o.Queued, err = d.control.Queued(ctx); err != nil {
					o.AddUnknown(v1.Observed_OBSERVED_QUEUE, "", diagnosis.Errorf("%w; fix: it must also work while the daemon is stopped, unless the daemon has `keep_running`", err))
				}
			}
			return o, nil
		}
		i, o.Adoptable, o.Detail, o.Fix = found, true, "", ""
	}
	o.PID, o.Started, o.Partial = int64(i.PID), i.Started, d.partial(*i)
	o.Unfinished = o.Unfinished || i.Unapplied && len(d.control.GetApply()) > 0
	open, err := d.listening(nil)
	if err != nil {
		return o, err
	}
	for _, s := range d.control.Spec.Services {
		mode := r.Want[s.GetName()]
		// A fixed instance also serves what was not wanted at its start.
		has := slices.Contains(i.Services, s.GetName()) || d.config.Fixed && mode == daemon.Open
		switch {
		case has && (covers(open, s.GetEndpoints()) || len(open) == 0 && sockets.Forwarded(s.GetEndpoints())):
			mode = daemon.Open
		case mode == daemon.Open:
			mode = daemon.Closed
		}
		o.Services[s.GetName()] = daemon.Service{Mode: mode}
	}
	d.control.Count(ctx, &o, i.env()...)
	return o, nil
}

// look returns the current data of an instance, and whether it runs. A nil
// instance does not run.
func (d *Driver) look(ctx context.Context, i *Instance) (Instance, bool, error) {
	if i == nil {
		return Instance{}, false, nil
	}
	return d.runner.Look(ctx, *i)
}

// fits reports whether an instance can serve a set, so that no new instance is
// needed.
func (d *Driver) fits(i Instance, want daemon.Set) bool {
	if len(d.control.GetApply()) > 0 || d.config.Fixed {
		return true
	}
	// The instance may also serve services that have left the config. They are ignored.
	return !slices.ContainsFunc(d.control.Spec.Names(), func(name string) bool {
		mode, served := want[name], slices.Contains(i.Services, name)
		return mode == daemon.Open && !served || mode == daemon.Absent && served
	})
}

// find returns a running instance that this driver did not start, or nil. If it returns
// both an instance and an error, the error says why the instance cannot be taken over.
func (d *Driver) find(ctx context.Context, last *Instance) (*Instance, error) {
	i, denied := d.runner.Find(ctx, last)
	if i == nil {
		return nil, denied
	}
	open, err := d.listening(nil)
	if err != nil {
		return nil, err
	}
	held := heldBy(*i, open)
	i.Adopted, i.Services = true, []string{}
	for _, s := range d.control.Spec.Services {
		if covers(held, s.GetEndpoints()) {
			i.Services = append(i.Services, s.GetName())
		}
	}
	return i, denied
}

// partial reports whether the instance must be replaced to start some service that has
// ports.
func (d *Driver) partial(i Instance) bool {
	all := make(daemon.Set)
	for _, s := range d.control.Spec.Services {
		if all[s.GetName()] = daemon.Closed; len(s.GetEndpoints()) > 0 {
			all[s.GetName()] = daemon.Open
		}
	}
	return !d.fits(i, all)
}
