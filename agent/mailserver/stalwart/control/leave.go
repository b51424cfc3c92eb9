package control

import (
	"context"
	"slices"
	"strings"
	"time"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
)

// LiftLimits undoes the settings that also apply to a process without Roster's role. p is the current process.
func (ctl *Control) LiftLimits(ctx context.Context, p local.Process) error {
	return ctl.withAPI(ctx, p, func(a api) error { return ctl.liftLimits(ctx, a) })
}

// withAPI calls do with the API of a process, or of a helper if none runs.
func (ctl *Control) withAPI(ctx context.Context, p local.Process, do func(api) error) error {
	if p.PID != 0 {
		return do(ctl.api(p))
	}
	host, err := ctl.hostname()
	if err != nil {
		return err
	}
	return ctl.prepare(ctx, host, func(_ context.Context, a api, _ local.Series) error { return do(a) })
}

func (ctl *Control) liftLimits(ctx context.Context, a api) error {
	if len(ctl.OnePort) > 0 {
		open := daemon.Set{ctl.OnePort[0]: daemon.Open}
		ctl.OpenSharedPort(open)
		ctl.SetWanted(open)
		if err := ctl.SwitchPaths(ctx, a.Client); err != nil {
			return err
		}
	}
	if !ctl.Serves(push) {
		return nil
	}
	if others, err := a.leavePushToOthers(ctx, ctl.NodeName()); others || err != nil {
		return err
	}
	// A process without a shard of its own sends only for the first one.
	return a.Change(ctx, registry.JMAP, "singleton", object{"pushShardsTotal": 1})
}

// leavePushToOthers deletes a node's ownEntry, and reports whether another node can still run the senders.
// It reads after the deletion, so two nodes that leave together cannot rely on each other.
func (a api) leavePushToOthers(ctx context.Context, node string) (bool, error) {
	entries, err := a.All(ctx, registry.LookupEntry)
	for _, entry := range entries {
		if entry.Text("namespace") == markerName && entry.Text("key") == node {
			err = a.Destroy(ctx, registry.LookupEntry, entry.Text("id"))
		}
	}
	if err != nil {
		return false, err
	}
	entries, err = a.All(ctx, registry.LookupEntry)
	return slices.ContainsFunc(entries, func(entry object) bool {
		written, listsPush := strings.CutPrefix(entry.Text("value"), pushMark)
		at, _ := time.Parse(time.RFC3339Nano, written) // another value is not recent
		isRecent := time.Since(at).Abs() < time.Minute
		return entry.Text("namespace") == markerName && listsPush && isRecent
	}), err
}
