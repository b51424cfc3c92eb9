package load

import (
	"slices"
	"time"

	"roster/fsm"
	"roster/internal/explain"
	"roster/internal/load/metric"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/load/even"
)

// Explains reports whether uneven sessions may be why the nodes in a reason are overloaded.
func Explains(u *v1.UnevenSessions, overload *v1.Reason) bool {
	isOverloaded := func(s *v1.SessionShare) bool { return slices.Contains(explain.Nodes(overload), s.GetNode()) }
	return followsSessions(overload) && slices.Contains(explain.Services(overload), u.GetService()) && slices.ContainsFunc(u.GetAbove(), isOverloaded)
}

// followsSessions reports whether a load may move with the sessions. Queued mail stays where it is.
func followsSessions(overload *v1.Reason) bool { return overload.GetArgs()["metric"] != metric.Queue }

// Remedy returns what Roster or the operator can do for overloaded nodes that no uneven sessions explain.
// The leader needs some time to call sessions uneven.
func Remedy(state *fsm.State, overload *v1.Reason, now time.Time) *v1.Reason {
	fullest, name := overload.GetArgs()["fullest"], overload.GetArgs()["metric"]
	rebalances := false
	for _, g := range even.Groups(state, nil, now) {
		if !followsSessions(overload) || !slices.Contains(explain.Services(overload), g.Service) || !slices.Contains(g.Uncounted, fullest) {
			continue
		}
		if !g.Rebalances && name == metric.Sessions && !rebalances {
			return reasons.New(reasons.SessionsStay, "service", g.Service, "idle", reasons.Flag(g.Idle > 0))
		}
		rebalances = rebalances || g.Rebalances
	}
	return reasons.New(reasons.LoadStays, "node", fullest, "metric", name, "rebalances", reasons.Flag(rebalances))
}
