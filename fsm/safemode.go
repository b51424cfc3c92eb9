package fsm

import (
	"cmp"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/schema"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// updateSafeMode begins, changes or ends safe mode as the leader decided. It returns the
// reason if it refuses the change.
func (d *draft) updateSafeMode(c *storev1.SafeModeChange, result *storev1.Result) *v1.Reason {
	if c == nil {
		return nil
	}
	is := c.GetSafeMode()
	switch {
	case is == nil && d.safeMode == nil:
		return nil
	case is == nil:
		d.leaveSafeMode(boundReason(c.GetReason()))
		result.Changed = true
		return nil
	case d.override.GetExpireTime().AsTime().After(d.now()):
		return reasons.New(reasons.SafeModeOverridden, "actor", d.override.GetActor(), "until", reasons.Time(d.override.GetExpireTime().AsTime()))
	}
	next := &v1.SafeMode{
		StartTime: d.env.GetTime(), Reason: boundReason(is.GetReason()), Slow: is.GetSlow(),
		SilentNodes: firstNames(is.GetSilentNodes()), SilentNodeCount: is.GetSilentNodeCount(),
		FailingNodes: firstNames(is.GetFailingNodes()), FailingNodeCount: is.GetFailingNodeCount(),
		RegisteredNodeCount: is.GetRegisteredNodeCount(), CausedByChecks: is.GetCausedByChecks() && d.since(schema.Fifth),
	}
	before := d.safeMode
	if before != nil {
		next.StartTime = before.GetStartTime()
		if proto.Equal(before, next) {
			return nil
		}
	}
	d.safeMode, result.Changed = next, true
	switch {
	case before == nil:
		d.emit(&v1.Event{Kind: EventSafeModeEntered, Reason: next.GetReason(), Message: reasons.New(reasons.SafeModeEntered)})
	case next.GetSlow() && !before.GetSlow():
		d.emit(&v1.Event{Kind: EventSafeModeChanged, Reason: next.GetReason(), Message: reasons.New(reasons.SafeModeRepairs)})
	case before.GetSlow() && !next.GetSlow():
		d.emit(&v1.Event{Kind: EventSafeModeChanged, Reason: next.GetReason(), Message: reasons.New(reasons.SafeModeRestricts)})
	}
	return nil
}

// firstNames limits the number of nodes that the safe mode record lists.
func firstNames(ids []string) []string { return slice.Map(ids[:min(len(ids), maxSilent)], clip) }

func (d *draft) leaveSafeMode(why *v1.Reason) {
	d.safeMode = nil
	d.emit(&v1.Event{Kind: EventSafeModeExited, Message: reasons.New(reasons.SafeModeExited), Reason: why})
}

// exitSafeMode ends safe mode and prevents it for a while: an operator confirms that
// the silent nodes have failed.
func (d *draft) exitSafeMode(c *storev1.ExitSafeMode) *storev1.Result {
	if err := checkReason(c.GetReason()); err != nil {
		return invalid(err)
	}
	expires, err := d.endTime("an override", c.GetExpireTime(), cmp.Or(c.GetDuration(), durationpb.New(defaultOverride)), minRestraint, maxOverride)
	if err != nil {
		return invalid(err)
	}
	why := reasons.Quote(c.GetReason())
	d.override = &v1.SafeModeOverride{ExpireTime: expires, Actor: d.env.GetCaller(), Reason: why}
	d.emit(&v1.Event{Kind: EventSafeModeOverridden, Message: reasons.New(reasons.SafeModePrevented, "until", reasons.Time(expires.AsTime())), Reason: why})
	if d.safeMode != nil {
		d.leaveSafeMode(reasons.With(reasons.New(reasons.OperatorOverrode), why))
	}
	return &storev1.Result{Changed: true}
}

// SafeMode returns the safe mode in force, or nil.
func (s *State) SafeMode() *v1.SafeMode { return s.safeMode }

// SafeModeOverride returns the override that an operator set last, or nil. It
// prevents safe mode until it expires.
func (s *State) SafeModeOverride() *v1.SafeModeOverride { return s.override }
