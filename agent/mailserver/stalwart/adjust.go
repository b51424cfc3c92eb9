package stalwart

import (
	"context"
	"errors"
	"fmt"
)

// adjust changes what a running process can change, and starts the extra processes.
func (d *Driver) adjust(ctx context.Context) error {
	want := d.local.Wanted()
	return errors.Join(d.control.SwitchTasks(ctx, want), d.switchPaths(ctx), d.control.StartExtras(ctx, want))
}

// switchPaths applies the wanted modes of the web services that share a port.
func (d *Driver) switchPaths(ctx context.Context) error {
	if len(d.local.OnePort) == 0 || d.local.Started.Load() || !d.local.AwaitAPI(ctx) {
		return nil
	}
	if err := d.control.SwitchPaths(ctx, d.local.API(d.local.Current(ctx))); err != nil {
		return fmt.Errorf("daemon %s: keep the web services apart: %w", d.local.Spec.Name, err)
	}
	return nil
}

// takeOver runs once for a process that this driver did not start. It saves the environment
// of that process, such as the variables of its unit's environment file.
func (d *Driver) takeOver(ctx context.Context) error {
	p := d.local.Current(ctx)
	if !d.local.NeedsTakeOver(p) {
		return nil
	}
	err := d.local.Inherit(p)
	if err == nil && ctx.Err() == nil {
		err = d.local.MarkTakenOver(p)
	}
	if err != nil {
		return fmt.Errorf("daemon %s: take over process %d: %w", d.local.Spec.Name, p.PID, err)
	}
	return nil
}
