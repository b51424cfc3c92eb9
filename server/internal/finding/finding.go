// Package finding groups the sentences of a status by their cause. Each group gets its effect on
// users and one next step.
//
// The package is pure. It must not decide whether something is wrong: a sentence that it does not
// know becomes a note. Begin reading at [Group].
package finding

import (
	"cmp"
	"slices"
	"strings"

	"roster/fsm/placement"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Input has a status and the facts behind it.
type Input struct {
	Status *v1.Status
	// Sentences includes those that the status leaves out as similar.
	Sentences []*v1.Reason
	Node      func(id string) *v1.Node
	// Retired reports whether an agent may not connect again.
	Retired func(id, instance string) bool
	// UserTable returns the table of a store, or nil.
	UserTable func(store string) *v1.UserTable
	// GetsClients reports whether clients of a service are sent to a node.
	GetsClients func(n *v1.Node, service string) bool
	// HeldRepair is why a repair that is due does not begin. It may be nil.
	HeldRepair *v1.Reason
}

// grouping has the sentences that no finding has taken yet.
type grouping struct {
	Input
	// served caches the results of hasNode.
	served map[mailboxes]bool
}

// Group returns the findings, the most harmful one first.
func Group(in Input) []*v1.Finding {
	in.Sentences = slices.Clone(in.Sentences)
	g := &grouping{in, map[mailboxes]bool{}}
	g.dropRepeats()
	failures, shortages := slices.Concat(g.members(), g.losses(), g.offlineUsers(), g.unguarded()), g.shortages()
	all := slices.Concat(failures, g.others(), shortages) // a shortage often follows from another finding
	slices.SortStableFunc(all, byHarm)
	return limited(g.withNoteAsCause(all))
}

// dropRepeats removes the sentences that another one covers.
func (g *grouping) dropRepeats() {
	seen := map[string]int{}
	g.take(is(reasons.Frozen), func(r *v1.Reason) bool { // two freezes can have the same sentence
		key := reasons.Key(r)
		seen[key]++
		return seen[key] > 1
	})
	g.take(is(reasons.PlannedWork, reasons.StatusOld, reasons.MoreLikeThis, reasons.MoreReasons)) // the first line of a status has the first two
	g.take(is(reasons.MoveHeld), has(is(reasons.Frozen, reasons.CanaryFirst, reasons.SafeModeHolds, reasons.SafeModeOneNode)))
	if slices.ContainsFunc(g.Sentences, is(reasons.NoUserGuard)) {
		g.take(is(reasons.PoolShort), has(is(reasons.NoUserGuard)))
	}
	if g.Status.GetPlannedWork() { // both say that a drain has no replacement
		blocked := values(slice.Filter(g.Sentences, is(reasons.FloorBlocksMove)), "service")
		g.take(is(reasons.FloorShort), func(r *v1.Reason) bool { return slices.Contains(blocked, r.GetArgs()["service"]) })
	}
	for _, c := range []struct{ sentence, covers match }{
		{is(reasons.FixDecidePlan, reasons.FixShowPlan), func(r *v1.Reason) bool {
			return is(reasons.MoveHeld)(r) && has(is(reasons.PolicyNeedsApproval, reasons.PolicyOff))(r)
		}},
		{is(reasons.NodeDraining), is(reasons.DrainsPending, reasons.ServiceDrainBegins, reasons.ServiceDraining, reasons.ServiceQueued, reasons.ServiceDrained)},
		{func(r *v1.Reason) bool { return is(reasons.MaintenanceRuns)(r) && has(is(reasons.ServiceNotReady))(r) }, is(reasons.ServiceStarting)},
		{is(reasons.SickNodesNeedIt, reasons.OthersUnproven, reasons.LastNodeOfStore, reasons.LastNodeInDNS), is(reasons.StandInLeftOver)},
		{is(reasons.UsersWithoutNode), is(reasons.MailboxesAway, reasons.ServiceStarting)},
	} {
		if found := slice.Filter(g.Sentences, c.sentence); len(found) > 0 {
			nodes := nodesOf(found...)
			g.take(c.covers, func(r *v1.Reason) bool { return len(nodes) == 0 || slices.Contains(nodes, r.GetArgs()["node"]) })
		}
	}
}

// harms has the effects, the worst one last.
var harms = []string{
	reasons.EffectNone, reasons.EffectServed, reasons.EffectMayBeSlow, reasons.EffectMailWaits, reasons.EffectBelowFloor, reasons.EffectUnknown,
	reasons.EffectMayFail, reasons.EffectMailAtRisk, reasons.MailboxesAway, reasons.UsersOffline, reasons.EffectUnserved,
}

func byHarm(a, b *v1.Finding) int { return cmp.Compare(harm(b), harm(a)) }

func harm(f *v1.Finding) int {
	const note, noteOnFailover = -2, -1
	worst := note
	if refusesReload(f.GetCause()) {
		worst = noteOnFailover
	}
	for _, effect := range f.GetEffects() {
		worst = max(worst, slices.Index(harms, effect.GetCode()))
	}
	if slices.ContainsFunc(append([]*v1.Reason{f.GetCause()}, f.GetActions()...), is(reasons.NoLeader)) {
		return len(harms) // the other findings may be old, and no command works
	}
	return worst
}

// mostSimilar is the largest number of findings with one code.
const mostSimilar = 10

func limited(all []*v1.Finding) (kept []*v1.Finding) {
	count := map[string]int{}
	for _, f := range all {
		if count[f.GetCause().GetCode()]++; count[f.GetCause().GetCode()] <= mostSimilar {
			kept = append(kept, f)
		}
	}
	if more := len(all) - len(kept); more > 0 {
		kept = append(kept, &v1.Finding{Cause: reasons.New(reasons.MoreReasons, "more", reasons.Number(more))})
	}
	return kept
}

type match = func(*v1.Reason) bool

func is(codes ...string) match {
	return func(r *v1.Reason) bool { return slices.Contains(codes, r.GetCode()) }
}

// has matches a reason if it or one of its details does.
func has(m match) match {
	return func(r *v1.Reason) bool { return m(r) || slices.ContainsFunc(r.GetDetails(), has(m)) }
}

// take removes and returns the sentences that match all conditions.
func (g *grouping) take(conditions ...match) (taken []*v1.Reason) {
	g.Sentences = slices.DeleteFunc(g.Sentences, func(r *v1.Reason) bool {
		if slices.ContainsFunc(conditions, func(m match) bool { return !m(r) }) {
			return false
		}
		taken = append(taken, r)
		return true
	})
	return taken
}

// first is like take, but returns only the first one, or nil.
func (g *grouping) first(conditions ...match) *v1.Reason { return cmp.Or(g.take(conditions...)...) }

// values returns the values of some arguments, sorted and each one once.
func values(all []*v1.Reason, names ...string) (found []string) {
	for _, r := range all {
		for _, name := range names {
			found = append(found, strings.FieldsFunc(r.GetArgs()[name], func(c rune) bool { return c == ',' })...)
		}
	}
	return sorted(found)
}

func sorted(names []string) []string {
	return slices.Compact(slices.SortedFunc(slices.Values(names), placement.Compare))
}

// naming matches the reasons that name one of the nodes.
func naming(nodes []string) match {
	return func(r *v1.Reason) bool {
		return slices.ContainsFunc(nodesOf(r), func(id string) bool { return slices.Contains(nodes, id) })
	}
}

func nodesOf(all ...*v1.Reason) []string { return values(all, "node", "nodes") }

// bare returns a reason without its details.
func bare(r *v1.Reason) *v1.Reason {
	if r == nil {
		return nil
	}
	return &v1.Reason{Code: r.GetCode(), Args: r.GetArgs()}
}

func withoutFix(r *v1.Reason) *v1.Reason {
	r, _ = reasons.CutFix(r)
	return r
}

// list returns the reasons that are not nil.
func list(all ...*v1.Reason) []*v1.Reason {
	return slices.DeleteFunc(all, func(r *v1.Reason) bool { return r == nil })
}

func run(command string, args ...string) *v1.Reason {
	return reasons.New(reasons.FixRun, append(args, "command", command)...)
}

// advise returns some advice if it names a command. Otherwise it returns the command, with that advice.
func advise(advice, command *v1.Reason) *v1.Reason {
	if strings.Contains(reasons.Text(advice), "`roster ") || command == nil {
		return advice
	}
	return reasons.With(command, advice)
}
