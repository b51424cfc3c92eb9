package stalwart

import (
	"context"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart/control"
	"roster/agent/mailserver/stalwart/local"
)

// The driver cannot start a Stalwart 0.15, so it never ends one either. Such a process keeps serving. The
// probes and the gate still work, and status names the step to a supported version.

// runsRetired reports whether the process that serves is older than 0.16.
func (d *Driver) runsRetired(ctx context.Context) bool {
	return d.control.IsRetired(ctx, d.local.Current(ctx))
}

// leaveRetired answers a Set for such a process, without a change.
func (d *Driver) leaveRetired(ctx context.Context, want daemon.Set) error {
	o, err := d.local.Processes.Observe(ctx)
	if err != nil {
		return err
	}
	for _, name := range d.local.Spec.Names() {
		isOpen := o.Services[name].Mode == daemon.Open
		if !local.IsTask(name) && isOpen != (want[name] == daemon.Open) {
			return control.ErrRetired
		}
	}
	if !want.Runs() {
		return control.ErrRetired
	}
	return nil
}

// observeRetired is observeProcess for such a process. It calls no API.
func (d *Driver) observeRetired(o *daemon.Observation) {
	if d.local.Serves(local.Outbound) {
		o.Services[local.Outbound] = daemon.Service{Mode: daemon.Open}
	}
	o.AddAdvice(control.WarnOldVersion, control.ErrRetired)
}

// endRetired ends such a process for Leave, if Roster has started it. Its unit can start the next one.
func (d *Driver) endRetired(ctx context.Context, p local.Process) error {
	if !p.Ours() {
		return nil
	}
	return d.local.Processes.Set(ctx, daemon.Set{})
}
