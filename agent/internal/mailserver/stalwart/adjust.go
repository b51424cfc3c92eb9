package stalwart

import (
	"context"
	"errors"
	"fmt"

	"roster/agent/daemon"
	"roster/agent/internal/mailserver/stalwart/local"
	"roster/agent/internal/mailserver/stalwart/v015"
)

// adjust changes the settings that a running process can change.
func (d *Driver) adjust(ctx context.Context) error {
	err := d.claimNode(ctx)
	if taken := (*v015.NodeTakenError)(nil); errors.As(err, &taken) {
		return fmt.Errorf("daemon %s: %w", d.local.Spec.Name, err)
	}
	want := d.local.Wanted()
	return errors.Join(err, d.v016.SwitchTasks(ctx, want), d.switchOutbound(ctx), d.switchPaths(ctx), d.v016.StartSenders(ctx, want))
}

// claimNode claims the configured cluster.node-id, and stops the process if it runs with
// another node's id. In two cases the process keeps running, and Observe reports the
// conflict: the driver did not start the process, or the conflicting id is only in the
// config and not in use yet.
func (d *Driver) claimNode(ctx context.Context) error {
	if !d.local.Facts.SharedStore {
		return nil
	}
	if p := d.local.Current(ctx); !p.Ours() {
		_ = d.series.ClaimNode(ctx, d.local.API(p)) // the process may have no management API
		return nil
	}
	if !d.local.AwaitAPI(ctx) {
		return nil
	}
	p := d.local.Current(ctx)
	err := d.series.ClaimNode(ctx, d.local.API(p))
	if taken := (*v015.NodeTakenError)(nil); errors.As(err, &taken) {
		if !taken.IsUsedBy(p) {
			return nil
		}
		return errors.Join(err, d.local.Processes.Set(ctx, daemon.Set{}))
	}
	return err
}

// switchPaths applies the wanted modes of JMAP and WebDAV if they share a port.
func (d *Driver) switchPaths(ctx context.Context) error {
	if !d.local.OnePort || d.local.Started.Load() || !d.local.AwaitAPI(ctx) {
		return nil
	}
	if err := d.series.SwitchPaths(ctx, d.local.API(d.local.Current(ctx))); err != nil {
		return fmt.Errorf("daemon %s: keep JMAP and WebDAV apart: %w", d.local.Spec.Name, err)
	}
	return nil
}

// switchOutbound starts or stops outbound SMTP according to the wanted set, in 0.15.
func (d *Driver) switchOutbound(ctx context.Context) error {
	on := d.local.Sends()
	if !d.local.Serves(local.Outbound) || d.local.Facts.AlwaysSends {
		return nil
	}
	// A new process reads the setting from its file. But until the cluster has its first
	// spam rules, Stalwart may reset the setting at each start, and briefly send mail. So
	// if outbound SMTP should be off, check even a new process.
	if d.local.Started.Load() && on || !d.local.AwaitAPI(ctx) {
		return nil
	}
	if err := d.v015.SwitchOutbound(ctx, d.local.API(d.local.Current(ctx)), on); err != nil {
		return fmt.Errorf("daemon %s: switch outbound SMTP: %w", d.local.Spec.Name, err)
	}
	return nil
}

// takeOver runs once for a process that this driver did not prepare. It saves the environment
// of an adopted process, such as the variables of its unit's environment file.
func (d *Driver) takeOver(ctx context.Context) error {
	p := d.local.Current(ctx)
	if !d.local.NeedsTakeOver(p) {
		return nil
	}
	var err error
	if p.Ours() {
		d.v016.RereadRoles(ctx, p)
	} else {
		err = d.local.Inherit(p)
	}
	if err == nil && ctx.Err() == nil {
		err = d.local.MarkTakenOver(p)
	}
	if err != nil {
		return fmt.Errorf("daemon %s: take over process %d: %w", d.local.Spec.Name, p.PID, err)
	}
	return nil
}
