package rollout

import (
	"fmt"
	"strings"
	"time"

	"roster/fsm/floor"
	"roster/fsm/location"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// checkMoves checks that each move is allowed on its node.
func (c *cluster) checkMoves(v View, moves []*v1.Move) {
	c.t.Helper()
	for _, m := range moves {
		n := c.node(m.Node)
		a := node.Assignment(n, m.Service)
		if m.Reason.GetCode() == "" {
			c.t.Fatalf("%v has no reason", m)
		}
		if n.State == v1.NodeState_NODE_STATE_DOWN && !(m.Action == v1.Action_ACTION_CHANGE_POOL && m.StandIn) {
			c.t.Fatalf("%v: the node is down", m)
		}
		if m.Cause == v1.Cause_CAUSE_UNSPECIFIED {
			c.t.Fatalf("%v has no cause", m)
		}
		switch m.Action {
		case v1.Action_ACTION_START:
			if a == nil && (n.State != v1.NodeState_NODE_STATE_UP || n.Settings.Cordoned || n.Settings.Drain != nil) {
				c.t.Fatalf("%v: the node is %v, set to %v", m, n.State, n.Settings)
			}
		case v1.Action_ACTION_DRAIN, v1.Action_ACTION_STOP:
			if !v.Heard(m.Node) {
				c.t.Fatalf("%v: the node was not heard", m)
			}
			timedOut := !node.CountsForFloor(n, m.Service) && !c.now.Before(a.ChangeTime.AsTime().Add(StartDeadline))
			if left := node.Report(n, m.Service).GetQueuedMessages(); m.Action == v1.Action_ACTION_STOP && left > 0 {
				c.t.Fatalf("%v: %d messages are left behind", m, left)
			}
			if m.Action == v1.Action_ACTION_STOP && a.Wanted != v1.Wanted_WANTED_DRAINING && !timedOut {
				c.t.Fatalf("%v: it was not drained, and has not timed out", m)
			}
		}
	}
}

// checkSuccessors checks that no ready service is drained before as many nodes
// are ready as the target has slots.
func (c *cluster) checkSuccessors(v View, moves []*v1.Move) {
	c.t.Helper()
	if !c.noFailures {
		return
	}
	slots, drained, ready := map[string]int{}, map[string]int{}, c.readyNow()
	for _, set := range v.Target.Wanted(c.top) {
		for service := range set {
			slots[service]++
		}
	}
	for _, m := range moves {
		if m.Action == v1.Action_ACTION_DRAIN && node.CountsForFloor(c.node(m.Node), m.Service) {
			drained[m.Service]++
		}
	}
	for service, n := range drained {
		if ready[service]-n < min(slots[service], ready[service]) {
			c.t.Fatalf("%s: %d of %d ready %s are drained before %d are ready", write(moves), n, ready[service], service, slots[service])
		}
	}
}

// sessionsEnd returns when the time limit of a drain ends: after its timeout, or
// at the operator's deadline for the node if that is earlier.
func sessionsEnd(n *v1.Node, a *v1.Assignment) time.Time {
	end := a.ChangeTime.AsTime().Add(a.DrainDelay.AsDuration() + a.DrainTimeout.AsDuration())
	if deadline := n.GetSettings().GetDrain().GetDeadlineTime(); deadline != nil && deadline.AsTime().Before(end) {
		return deadline.AsTime()
	}
	return end
}

// checkDrains checks that no daemon restarts while one of its services drains.
// Repairs and floors that the operator allows to be broken are exceptions.
func (c *cluster) checkDrains(step Step) {
	c.t.Helper()
	for _, m := range step.Moves {
		n := c.node(m.Node)
		begins := m.Action == v1.Action_ACTION_START && node.Assignment(n, m.Service) == nil
		if m.Cause == repair || step.BelowFloor || !begins && m.Action != v1.Action_ACTION_STOP {
			continue
		}
		for _, a := range n.Assignments {
			of, same := node.Claim(n, m.Service), node.Claim(n, a.Service)
			exchanged := of.ChangeMode == v1.ChangeMode_CHANGE_MODE_RESTART || of.ChangeMode == v1.ChangeMode_CHANGE_MODE_OVERLAP
			drains := a.Wanted == v1.Wanted_WANTED_DRAINING && reported(n, a.Service) == v1.ServiceState_SERVICE_STATE_DRAINING && c.now.Before(sessionsEnd(n, a))
			for _, other := range step.Moves {
				here := other.Node == m.Node && other.Service == a.Service
				drains = drains && !(here && other.Action == v1.Action_ACTION_UNDRAIN) || here && other.Action == v1.Action_ACTION_DRAIN && node.CountsForFloor(n, a.Service)
			}
			if exchanged && of.Daemon == same.Daemon && a.Service != m.Service && drains {
				c.t.Fatalf("%s ends the sessions of %s, which drains\n%s", write([]*v1.Move{m}), a.Service, c.story())
			}
		}
	}
}

// story describes all waves so far and the current state, for failure messages.
func (c *cluster) story() string {
	var b strings.Builder
	for i, w := range c.waves {
		fmt.Fprintf(&b, "wave %d: %s\n", i, write(w))
	}
	for _, n := range c.nodes {
		fmt.Fprintf(&b, "%s %s heard %v settings %v\n", n.Id, n.State, !c.unheard[n.Id], n.Settings)
		for _, a := range n.Assignments {
			fmt.Fprintf(&b, "    %s of %s (stand-in %v): %s since %s, %s, group %q\n",
				a.Service, a.Pool, a.StandIn, a.Wanted, a.ChangeTime.AsTime().Sub(noon), reported(n, a.Service), health.RestartDaemon(node.Claim(n, a.Service)))
		}
	}
	for _, s := range c.view().Target.Slots {
		fmt.Fprintf(&b, "target: %s of %s\n", s.Node, s.Pool)
	}
	for _, l := range c.view().Target.StandIns {
		fmt.Fprintf(&b, "target: %s of %s as a stand-in for %s: %s\n", l.Service, l.Node, l.Pool, reasons.Text(l.Reason))
	}
	fmt.Fprintf(&b, "%s after noon\n", c.now.Sub(noon))
	return b.String()
}

// slotsOf returns the number of slots that a topology gives to each service.
func (c *cluster) slotsOf(top *v1.Topology) map[string]int {
	c.t.Helper()
	slots := map[string]int{}
	for _, set := range place(c.t, top, c.nodes).Wanted(top) {
		for service := range set {
			slots[service]++
		}
	}
	return slots
}

// checkRestraints checks that no move breaks a restraint. It uses the rules in
// the design, not the functions of the package.
func (c *cluster) checkRestraints(v View, step Step) {
	c.t.Helper()
	floors, coming := map[string]int{}, c.readyNow()
	for service, floor := range c.inForce {
		floors[service] = int(floor)
	}
	for _, n := range c.nodes {
		for _, a := range n.Assignments {
			starts := a.Wanted == v1.Wanted_WANTED_SERVING && !node.CountsForFloor(n, a.Service) && !node.Report(n, a.Service).GetCheckFailed()
			if starts && c.now.Before(a.ChangeTime.AsTime().Add(30*time.Second)) && n.State != v1.NodeState_NODE_STATE_DOWN {
				c.expectReady(coming, n, a.Service)
			}
		}
	}
	for _, m := range step.Moves {
		n := c.node(m.Node)
		if v.Restraints.Pause != nil && m.Cause != v1.Cause_CAUSE_REPAIR {
			c.t.Fatalf("%v: the rollout is paused", m)
		}
		for _, f := range v.Restraints.Freezes {
			frozen := map[string]bool{
				"all": true, "node:" + m.Node: true, "pool:" + m.Pool: true, "service:" + m.Service: true,
				"region:" + n.Region: true, location.ZoneOf(n).String(): true,
			}
			if frozen[f.Scope] && c.now.Before(f.ExpireTime.AsTime()) {
				c.t.Fatalf("%v: %s is frozen", m, f.Scope)
			}
		}
		if n.Mode == v1.AgentMode_AGENT_MODE_OBSERVE || n.Unconfirmed || n.Ahead != nil || n.HostFreeze != "" && n.State != v1.NodeState_NODE_STATE_DOWN {
			c.t.Fatalf("%v: the node's agent does nothing", m)
		}
		begins := m.Action == v1.Action_ACTION_START || m.Action == v1.Action_ACTION_UNDRAIN
		isSick := func(other *v1.Node) bool { return node.Live(other) && node.Fails(node.Report(other, m.Service)) }
		sick := len(slice.Filter(v.Nodes, isSick)) // they keep their clients until as many are ready
		restores := coming[m.Service] < max(floors[m.Service], sick)
		for _, p := range c.parts {
			restores = restores || p.Service == m.Service && liesIn(n, p.Where) && coming[floor.KeyOf(p)] < floors[floor.KeyOf(p)]
		}
		addsCapacity := m.Cause == v1.Cause_CAUSE_REPAIR
		if mode := v.Restraints.SafeMode; mode != nil && !mode.Slow && (!begins || !restores && !addsCapacity) {
			c.t.Fatalf("%v: it restores no floor and replaces no node, and Roster is in safe mode: %s has %d, its floor is %d", m, m.Service, coming[m.Service], floors[m.Service])
		}
		if begins {
			c.expectReady(coming, n, m.Service)
		}
	}
}
