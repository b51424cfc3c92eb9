package stalwart

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"roster/agent/daemon"
	filev1 "roster/proto/roster/file/v1"
)

// Leave undoes the settings that would limit a Stalwart under its own unit, and ends the processes that
// Roster started. stopped is true if one of them served. No agent may use the daemon's folder meanwhile.
// The settings come first, so that their failure ends no session.
func Leave(ctx context.Context, spec daemon.Spec, c *filev1.StalwartConfig) (stopped bool, err error) {
	d, err := New(spec, c, false)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	p := d.currentProcess(ctx)
	if v, is016 := d.version.(v016); is016 {
		if err := v.withAPI(ctx, p, func(a api) error { return v.liftLimits(ctx, a) }); err != nil {
			return false, fmt.Errorf("undo Roster's settings in Stalwart: %w", err)
		}
	}
	if !p.ours() {
		return false, d.push.set(ctx, daemon.Absent)
	}
	return true, d.Set(ctx, daemon.Set{})
}

// withAPI calls do with the API of a process, or of a helper if none runs.
func (v v016) withAPI(ctx context.Context, p serverProcess, do func(api) error) error {
	if p.PID != 0 {
		return do(v.api(p))
	}
	host, err := v.hostname()
	if err != nil {
		return err
	}
	return v.inRecovery(ctx, v.config.GetProgram(), host, do)
}

// liftLimits undoes the settings that also apply to a process without Roster's role.
func (v v016) liftLimits(ctx context.Context, a api) error {
	if v.onePort {
		v.want = daemon.Set{"jmap": daemon.Open, "webdav": daemon.Open}
		if err := v.switchPaths(ctx, a); err != nil {
			return err
		}
	}
	if !serves(v.spec.Services, push) {
		return nil
	}
	if others, err := a.leavePushToOthers(ctx, v.nodeName()); others || err != nil {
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
