package v016

import (
	"context"
	"slices"
	"strings"
	"time"

	"roster/agent/daemon"
	"roster/agent/internal/mailserver/stalwart/local"
)

// LiftLimits undoes the settings that also apply to a process without Roster's role. p is the current process.
func (v *Series) LiftLimits(ctx context.Context, p local.Process) error {
	return v.withAPI(ctx, p, func(a api) error { return v.liftLimits(ctx, a) })
}

// withAPI calls do with the API of a process, or of a helper if none runs.
func (v *Series) withAPI(ctx context.Context, p local.Process, do func(api) error) error {
	if p.PID != 0 {
		return do(v.api(p))
	}
	host, err := v.hostname()
	if err != nil {
		return err
	}
	return v.inRecovery(ctx, host, do)
}

func (v *Series) liftLimits(ctx context.Context, a api) error {
	if v.OnePort {
		v.SetWanted(daemon.Set{"jmap": daemon.Open, "webdav": daemon.Open})
		if err := v.SwitchPaths(ctx, a.Client); err != nil {
			return err
		}
	}
	if !v.Serves(push) {
		return nil
	}
	if others, err := a.leavePushToOthers(ctx, v.NodeName()); others || err != nil {
		return err
	}
	// A process without a shard of its own sends only for the first one.
	return a.change(ctx, "x:Jmap", "singleton", object{"pushShardsTotal": 1})
}

// leavePushToOthers deletes a node's ownEntry, and reports whether another node can still run the senders.
// It reads after the deletion, so two nodes that leave together cannot rely on each other.
func (a api) leavePushToOthers(ctx context.Context, node string) (bool, error) {
	entries, err := a.all(ctx, entryKind, "namespace", "key")
	for _, entry := range entries {
		if entry.text("namespace") == markerName && entry.text("key") == node {
			err = a.destroy(ctx, entryKind, entry.text("id"))
		}
	}
	if err != nil {
		return false, err
	}
	entries, err = a.all(ctx, entryKind, "namespace", "value")
	return slices.ContainsFunc(entries, func(entry object) bool {
		written, listsPush := strings.CutPrefix(entry.text("value"), pushMark)
		at, _ := time.Parse(time.RFC3339Nano, written) // another value is not recent
		isRecent := time.Since(at).Abs() < time.Minute
		return entry.text("namespace") == markerName && listsPush && isRecent
	}), err
}
