// Package freeze decides which moves are forbidden on a node now. An operator's freeze
// can forbid a move. So can the node itself, for example if its host is frozen, if its agent
// only observes, or if a service must never be stopped.
//
// A freeze means the same in every scope: Roster starts, drains, stops and moves nothing
// there. Agents still restart a daemon that crashed, unless the freeze sets no_restart.
//
// The state machine, rollout, the agents' sessions and status use this package. It is
// pure: it takes the time as an argument and changes no message. Begin reading at
// [Forbidden]. The package is frozen: a change of its results needs a schema.
package freeze

import (
	"slices"
	"strings"
	"time"

	"roster/fsm/effect"
	"roster/fsm/location"
	"roster/fsm/schema"
	"roster/fsm/topology"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// ForbiddenUnder returns why a move on a node is forbidden now by the rules of a schema, or nil. Plans and
// approvals cannot override the result. The state machine calls it for every move.
func ForbiddenUnder(rules schema.Number, freezes []*v1.Freeze, n *v1.Node, m *v1.Move, now time.Time) *v1.Reason {
	if f := Covering(freezes, n, m, now); f != nil {
		return Reason(f)
	}
	return ForbiddenByNodeUnder(rules, n, m)
}

// Covering returns a freeze in force that covers a move on a node, or nil. If m is nil,
// it looks for a freeze that covers the whole node.
func Covering(freezes []*v1.Freeze, n *v1.Node, m *v1.Move, now time.Time) *v1.Freeze {
	for _, f := range freezes {
		if InForce(f, now) && Covers(f.GetScope(), n, m) {
			return f
		}
	}
	return nil
}

// MaintenanceHold returns the safe mode or the freeze that holds the maintenance of a node, or nil.
// A freeze of a pool or a service holds every node, since a drained node has no pool.
func MaintenanceHold(mode *v1.SafeMode, freezes []*v1.Freeze, n *v1.Node, now time.Time) *v1.Reason {
	if mode != nil {
		return reasons.New(reasons.SafeModeHolds)
	}
	for _, f := range freezes {
		kind, _, _ := strings.Cut(f.GetScope(), ":")
		if InForce(f, now) && (kind == "pool" || kind == "service" || Covers(f.GetScope(), n, nil)) {
			return Reason(f)
		}
	}
	return nil
}

// InForce reports whether a freeze has not expired.
func InForce(f *v1.Freeze, now time.Time) bool {
	return now.Before(f.GetExpireTime().AsTime())
}

// Reason describes a freeze: its scope, its end, who set it and why.
func Reason(f *v1.Freeze) *v1.Reason {
	return reasons.With(reasons.New(reasons.Frozen, "scope", f.GetScope(), "until", reasons.Time(f.GetExpireTime().AsTime()), "actor", f.GetActor()), f.GetReason())
}

// Covers reports whether a move on a node is in the scope of a freeze. The scope of a
// pool covers all moves for the pool, including those that fill its slots. If m is nil,
// Covers reports whether the scope contains the whole node.
func Covers(scope string, n *v1.Node, m *v1.Move) bool {
	kind, name, _ := strings.Cut(scope, ":")
	switch kind {
	case "all", "":
		return true
	case "node":
		return n.GetId() == name
	case "pool":
		return m.GetPool() == name || node.Assignment(n, m.GetService()).GetPool() == name
	case "service":
		return m.GetService() == name || slices.Contains(effect.SessionsEndedBy(n, m.GetService(), m.GetAction()), name)
	}
	place, err := location.Parse(scope)
	// To be safe, a scope that this build does not know covers everything.
	return err != nil || place.Has(n)
}

// Services returns the claimed or assigned services of a node that a freeze covers,
// sorted. A freeze with no_restart covers either all services of a daemon or none, since
// starting one of them would start the others too.
func Services(f *v1.Freeze, n *v1.Node) []string {
	var services, others []string
	daemons := map[string]bool{}
	claimed := slice.Map(n.GetClaims().GetServices(), (*v1.ServiceClaim).GetName)
	assigned := slice.Map(n.GetAssignments(), (*v1.Assignment).GetService)
	for _, service := range append(claimed, assigned...) {
		if !Covers(f.GetScope(), n, &v1.Move{Service: service}) {
			others = append(others, service)
			continue
		}
		services = append(services, service)
		if daemon := node.Claim(n, service).GetDaemon(); daemon != "" && f.GetNoRestart() {
			daemons[daemon] = true
		}
	}
	for _, service := range others {
		if daemons[node.Claim(n, service).GetDaemon()] {
			services = append(services, service)
		}
	}
	slices.Sort(services)
	return slices.Compact(services)
}

// ForbiddenByNode returns why the node itself does not allow a move, or nil. Either its
// agent carries out no assignments, or the move would end a service that must never
// stop.
func ForbiddenByNode(n *v1.Node, m *v1.Move) *v1.Reason {
	if node.Unplaced(n, m.GetService()) && m.GetAction() == v1.Action_ACTION_CHANGE_POOL {
		return nil // it asks nothing of the agent
	}
	if why := node.AgentBlock(n); why != node.NoBlock {
		return why.Reason(n)
	}
	ends := append(effect.Losses(n, m.GetService(), m.GetAction()), effect.Reconnects(n, m.GetService(), m.GetAction())...)
	if m.GetAction() == v1.Action_ACTION_DRAIN || m.GetAction() == v1.Action_ACTION_STOP {
		ends = append(ends, m.GetService())
	}
	for _, service := range ends {
		if node.Claim(n, service).GetNeverStop() {
			return reasons.New(reasons.ServiceNeverStopped, "service", service, "node", n.GetId())
		}
	}
	return nil
}

// ForbiddenByNodeUnder is like ForbiddenByNode, with the rules of a schema. Since the third, an observing
// node may leave the pool that the members have named after its services.
func ForbiddenByNodeUnder(rules schema.Number, n *v1.Node, m *v1.Move) *v1.Reason {
	getsSlot := m.GetAction() == v1.Action_ACTION_CHANGE_POOL && !m.GetStandIn()
	if getsSlot && rules.Since(schema.Third) && node.Observes(n) && !n.GetUnconfirmed() && n.GetAhead() == nil &&
		node.Assignment(n, m.GetService()).GetPool() == topology.PoolName(slice.Map(n.GetAssignments(), (*v1.Assignment).GetService)) {
		return nil
	}
	return ForbiddenByNode(n, m)
}

// FrozenPlaces returns a func that reports whether a node, its zone or its region is frozen.
// Placement then chooses other nodes. Freezes of the cluster, a pool or a service are
// ignored, since they cover the other nodes too. The result is nil if no place is frozen.
func FrozenPlaces(freezes []*v1.Freeze, now time.Time) func(*v1.Node) bool {
	var scopes []string
	for _, f := range freezes {
		if kind, _, _ := strings.Cut(f.GetScope(), ":"); InForce(f, now) && slices.Contains([]string{"node", "zone", "region"}, kind) {
			scopes = append(scopes, f.GetScope())
		}
	}
	if len(scopes) == 0 {
		return nil
	}
	return func(n *v1.Node) bool {
		return slices.ContainsFunc(scopes, func(scope string) bool { return Covers(scope, n, nil) })
	}
}
