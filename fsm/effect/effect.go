// Package effect computes how a move changes the record of its node, and which other
// services on the node it affects.
//
// The state machine uses it to apply moves, and plans and what-if use it to predict them.
// So predictions match the real result. The package must not know why a move is made, or
// whether it is allowed. It is pure: it takes the time as an argument and never changes a
// published record. Functions that change a record say so. Begin reading at [Moves].
// The package is frozen: a change of its results needs a schema.
package effect

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/schema"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// At is the time at which a move is made, and the topology in force then.
type At struct {
	// Schema is the schema whose rules apply. 0: the newest.
	Schema schema.Number
	Now    time.Time
	// The topology in force, with all defaults filled in.
	Topology *v1.Topology
	Revision uint64
	// AwaitedZone is the version of the DNS zone for which a drain waits. 0: drains do not wait.
	AwaitedZone uint64
	// Kept returns an older revision with all defaults filled in, or nil. The func may
	// be nil if no old revisions are kept.
	Kept func(revision uint64) *v1.Topology
}

// Moved is a move with the assignment before and after it. Before is nil if there was no
// assignment, and After is nil if there is none now.
type Moved struct {
	Move          *v1.Move
	Before, After *v1.Assignment
}

// Moves returns a new record of a node after moves, and what each move changed. If
// nothing changed, it returns n itself.
//
// A service that a move starts, undrains or restarts is not ready until its agent
// reports it again. When readiness changes, callers must also call Ready or Follow.
func Moves(n *v1.Node, moves []*v1.Move, at At) (*v1.Node, []Moved) {
	after := node.Copy(n)
	after.Assignments = slices.Clone(n.GetAssignments())
	var done []Moved
	started, restarted := map[string]bool{}, map[string]bool{}
	for _, m := range moves {
		before := node.Assignment(after, m.GetService())
		next := Assignment(n, before, m, at)
		if next == before {
			continue
		}
		after.Assignments = slices.DeleteFunc(after.Assignments, func(a *v1.Assignment) bool { return a == before })
		if next != nil {
			after.Assignments = append(after.Assignments, next)
		}
		if serves(next) && !serves(before) {
			started[m.GetService()] = true
		}
		for _, service := range Restarts(n, m.GetService(), m.GetAction()) {
			restarted[service] = true
		}
		if why := failure(n, before, at); why != nil && !serves(next) {
			after.Backoffs = withFailure(after.GetBackoffs(), &v1.Backoff{Service: m.GetService(), Failures: 1, LastFailureTime: timestamppb.New(at.Now), Reason: why})
		}
		done = append(done, Moved{m, before, next})
	}
	if len(done) == 0 {
		return n, nil
	}
	slices.SortFunc(after.Assignments, func(a, b *v1.Assignment) int { return cmp.Compare(a.GetService(), b.GetService()) })
	after.Generation++
	after.Reports = MarkStarting(after.GetReports(), func(s string) bool { return started[s] || restarted[s] }, at.Now)
	for _, a := range after.GetAssignments() {
		if restarted[a.GetService()] && serves(a) {
			edit(after, a.GetService(), func(a *v1.Assignment) { a.RestartTime = timestamppb.New(at.Now) })
		}
	}
	return after, done
}

// Assignment returns the assignment after a move. It returns have itself if nothing
// changes, and nil if the assignment ends.
func Assignment(n *v1.Node, have *v1.Assignment, m *v1.Move, at At) *v1.Assignment {
	next := &v1.Assignment{
		Service: m.GetService(), Node: n.GetId(), Wanted: v1.Wanted_WANTED_SERVING,
		Pool: m.GetPool(), Reason: m.GetReason(), ChangeTime: timestamppb.New(at.Now), Revision: at.Revision, StandIn: m.GetStandIn(),
	}
	switch m.GetAction() {
	case v1.Action_ACTION_START, v1.Action_ACTION_CHANGE_POOL:
		if serves(have) {
			if m.GetStandIn() && next.GetPool() == "" {
				next.Pool = have.GetPool()
			}
			if have.GetPool() == next.GetPool() && have.GetStandIn() == next.GetStandIn() {
				return have
			}
			next.ChangeTime, next.UnreadyTime, next.RestartTime = have.GetChangeTime(), have.GetUnreadyTime(), have.GetRestartTime()
			if drainOf(at.Topology, m.GetService()) == nil {
				// The topology in force has no drain timeout for the service. Keep the old
				// revision, so that a later drain finds the timeout there.
				next.Revision = have.GetRevision()
			}
		}
	case v1.Action_ACTION_UNDRAIN:
		if serves(have) {
			return have
		}
		// UNDRAIN keeps the stand-in flag, and also the pool unless the move names one.
		next.StandIn = have.GetStandIn()
		if next.GetPool() == "" {
			next.Pool = have.GetPool()
		}
	case v1.Action_ACTION_DRAIN:
		if !serves(have) {
			return have
		}
		next.Wanted, next.Pool = v1.Wanted_WANTED_DRAINING, have.GetPool()
		next.StandIn = have.GetStandIn()
		next.DrainDelay, next.DrainTimeout = drainTimes(n, have, at)
		next.AwaitedZone, next.DnsWait = dnsWait(n, m.GetService(), at)
		if at.Schema.Since(schema.Second) {
			next.DrainIdle = settingsOf(have, at).GetDrainIdle()
		}
	case v1.Action_ACTION_STOP:
		return nil
	}
	return next
}
