package load

import (
	"slices"
	"time"

	"roster/fsm"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Judgement is what the leader last said about the load of single nodes.
type Judgement struct {
	Uneven     []*v1.UnevenSessions
	Overloaded []*v1.Reason
}

// Explain returns what concerns the subject of a request: which nodes have too much load, what Roster does
// about it, and why it last ended sessions there.
func (j Judgement) Explain(state *fsm.State, r *v1.ExplainRequest, now time.Time) (all []*v1.Reason) {
	about := subjectOf(state, r)
	for _, overload := range j.Overloaded {
		if !about.hasAny(explain.Services(overload), explain.Values(overload, "nodes", "room")) {
			continue
		}
		all = append(all, overload)
		if !slices.ContainsFunc(j.Uneven, func(u *v1.UnevenSessions) bool { return Explains(u, overload) }) {
			all = append(all, Remedy(state, overload, now))
		}
	}
	for _, u := range j.Uneven {
		if !about.groups[health.Group{Service: u.GetService(), Store: u.GetStore()}] {
			continue
		}
		all = append(all, u.GetCause())
		own := slice.Find(slices.Concat(u.GetAbove(), u.GetBetween(), u.GetBelow()), (*v1.SessionShare).GetNode, r.GetNode())
		if own != nil && own.GetNode() != u.GetCause().GetArgs()["node"] {
			all = append(all, reasons.New(reasons.SessionsUneven, "service", u.GetService(), "node", own.GetNode(),
				"sessions", reasons.Number(own.GetSessions()), "share", reasons.Number(own.GetShare())))
		}
		all = append(all, u.GetRemedy())
	}
	return append(all, lastAttempt(state, about)...)
}

// subject has the services on nodes that a request is about.
type subject struct {
	places map[nodeService]bool
	groups map[health.Group]bool
}

func subjectOf(state *fsm.State, r *v1.ExplainRequest) subject {
	s := subject{map[nodeService]bool{{r.GetNode(), r.GetService()}: true}, map[health.Group]bool{}}
	isPool := slice.Find(state.Effective().GetPools(), (*v1.Pool).GetName, r.GetPool()) != nil
	for _, n := range state.Nodes() {
		for _, a := range n.GetAssignments() {
			at := nodeService{n.GetId(), a.GetService()}
			// The name of a service means all its pools.
			if s.places[at] || isPool && a.GetPool() == r.GetPool() || !isPool && a.GetService() == r.GetPool() {
				s.places[at], s.groups[health.GroupOf(n, a.GetService())] = true, true
			}
		}
	}
	return s
}

func (s subject) hasAny(services, nodes []string) bool {
	for _, service := range services {
		if slices.ContainsFunc(nodes, func(node string) bool { return s.places[nodeService{node, service}] }) {
			return true
		}
	}
	return false
}

// lastAttempt returns why Roster last began to end sessions of a subject, and what came of it.
func lastAttempt(state *fsm.State, about subject) []*v1.Reason {
	kinds := []string{fsm.EventSessionsRebalancing, fsm.EventSessionsRebalanced, fsm.EventSessionsStopped}
	events, _, _ := state.LastEvents(0, mostEvents, func(e *v1.Event) bool { return slices.Contains(kinds, e.GetKind()) }) // only another index can fail
	concerns := func(e *v1.Event) bool { return about.hasAny([]string{e.GetService()}, explain.Nodes(e.GetMessage())) }
	at := slices.IndexFunc(events, concerns)
	if at < 0 {
		return nil
	}
	found := events[at]
	events = slice.Filter(events, func(e *v1.Event) bool {
		return e.GetService() == found.GetService() && e.GetMessage().GetArgs()["store"] == found.GetMessage().GetArgs()["store"]
	})
	// The newest event is first. An attempt has no end if its leader was lost.
	begins := func(i int) bool { return events[i].GetKind() == fsm.EventSessionsRebalancing }
	at = slices.Index(events, found)
	if !begins(at) && at+1 < len(events) && begins(at+1) {
		at++
	}
	all := []*v1.Reason{told(events[at])}
	if begins(at) && at > 0 && !begins(at-1) {
		all = append(all, told(events[at-1]))
	}
	return all
}

// mostEvents is how many of the newest events about sessions an explanation reads.
const mostEvents = 1000

// told returns an event about sessions as a sentence about the past.
func told(e *v1.Event) *v1.Reason {
	args, at := e.GetMessage().GetArgs(), reasons.Time(e.GetTime().AsTime())
	if e.GetKind() == fsm.EventSessionsRebalancing {
		return reasons.With(reasons.New(reasons.SessionsBeganToEnd, "since", at, "service", e.GetService(), "nodes", args["nodes"]), e.GetReason())
	}
	return reasons.With(reasons.New(reasons.SessionsEnded, "until", at, "service", e.GetService(), "ended", args["ended"]), e.GetReason())
}
