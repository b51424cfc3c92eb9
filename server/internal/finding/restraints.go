package finding

import (
	"cmp"
	"slices"

	"roster/fsm/freeze"
	"roster/fsm/record"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// addRestraints says in the worst loss what keeps Roster from repairing. If users need that repair,
// the next step is to allow it.
func (g *grouping) addRestraints(worst *v1.Finding) {
	worst.Actions = append(worst.Actions, list(g.waitOf(worst))...)
	g.take(is(reasons.SafeModeOn, reasons.SafeModeFailing, reasons.SafeModeEnds))
	held := g.HeldRepair
	if !is(reasons.Frozen, reasons.PolicyNeedsApproval, reasons.PolicyOff)(held) {
		return
	}
	same := func(r *v1.Reason) bool {
		return r.GetArgs()["scope"] == held.GetArgs()["scope"] && r.GetArgs()["policy"] == held.GetArgs()["policy"]
	}
	worst.Actions = append(worst.Actions, reasons.With(reasons.New(reasons.RepairHeld), cmp.Or(g.first(is(reasons.Frozen), same), held)))
	if slices.ContainsFunc(worst.GetEffects(), is(reasons.UsersOffline)) || g.sharesStore(worst.GetCause()) {
		return // another node does not help them
	}
	if plan := g.first(is(reasons.FixDecidePlan), same); plan != nil {
		worst.Fix = run("roster plan approve " + plan.GetArgs()["plan"])
	} else if slices.ContainsFunc(worst.GetEffects(), is(reasons.EffectBelowFloor, reasons.EffectUnserved)) {
		worst.Fix = cmp.Or(g.first(is(reasons.FixUnfreeze, reasons.FixShowPlan), same), worst.GetFix())
	}
}

// waitOf takes the sentence about what a repair waits for, or returns nil. The wait for other checks
// gives way to a freeze that allows no stand-in afterwards either.
func (g *grouping) waitOf(worst *v1.Finding) *v1.Reason {
	wait := g.first(is(reasons.SafeModeLimits, reasons.RepairWaits))
	if !is(reasons.RepairWaits)(wait) || g.HeldRepair != nil {
		return wait
	}
	var starts []*v1.Move
	for _, id := range nodesOf(worst.GetCause()) {
		for _, service := range values(worst.GetEffects(), "services") {
			starts = append(starts, &v1.Move{Service: service, Pool: record.Assignment(g.Node(id), service).GetPool()})
		}
	}
	onAnyNode := func(r *v1.Reason) bool {
		return slices.ContainsFunc(starts, func(m *v1.Move) bool { return freeze.Covers(r.GetArgs()["scope"], &v1.Node{}, m) })
	}
	if frozen := g.first(is(reasons.Frozen), onAnyNode); frozen != nil {
		return reasons.With(reasons.New(reasons.RepairHeld), frozen)
	}
	return wait
}

// addStoppedWork adds to a loss the canary or the maintenance that it has stopped.
func (g *grouping) addStoppedWork(l loss) {
	if has(l.named)(g.Status.GetRollout().GetCanary().GetFailure()) {
		l.Actions = append(l.Actions, list(bare(g.first(is(reasons.RolloutPaused))))...)
		l.Fix = cmp.Or(g.abort(), l.GetFix())
	}
	if stopped := cmp.Or(g.first(is(reasons.MaintenanceStopped), has(l.named)), g.first(is(reasons.MaintenanceOverdue), l.named)); stopped != nil {
		l.Actions = append(l.Actions, withoutFix(bare(stopped)))
	}
}

// abort returns the next step after a failed canary, or nil if there is no revision to go back to.
func (g *grouping) abort() *v1.Reason {
	if g.first(is(reasons.FixResumeRollout), func(r *v1.Reason) bool { return r.GetArgs()["revision"] != "" }) == nil {
		return nil
	}
	return run("roster rollout abort")
}
