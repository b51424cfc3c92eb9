package rollout

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"roster/fsm/location"
	"roster/fsm/placement"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// anyTarget returns a target from package placement with random stand-ins added.
// The rollout must not rely on sensible stand-ins.
func anyTarget(t *rapid.T, c *cluster) *placement.Target {
	target := c.place()
	wanted := target.Wanted(c.top)
	standInPools := target.StandInServices()
	for range rapid.IntRange(0, 4).Draw(t, "stand-ins") {
		n := rapid.SampledFrom(c.nodes).Draw(t, "standInNode")
		p := rapid.SampledFrom(c.top.Pools).Draw(t, "pool")
		service := rapid.SampledFrom(p.Services).Draw(t, "stand-in")
		if wanted[n.Id][service] != "" || standInPools[n.Id][service] != "" {
			continue
		}
		if standInPools[n.Id] == nil {
			standInPools[n.Id] = map[string]string{}
		}
		standInPools[n.Id][service] = p.Name
		target.StandIns = append(target.StandIns, &v1.StandIn{Pool: p.Name, Service: service, Node: n.Id, Reason: reasons.Quote("why not")})
	}
	return target
}

func anyRestraints(t *rapid.T, c *cluster) Restraints {
	var r Restraints
	for range rapid.IntRange(0, 2).Draw(t, "freezes") {
		n := rapid.SampledFrom(c.nodes).Draw(t, "frozen")
		scope := rapid.SampledFrom([]string{
			"node:" + n.Id, location.ZoneOf(n).String(), "region:" + n.Region, "service:" + rapid.SampledFrom(five).Draw(t, "service"), "pool:p0", "all",
		}).Draw(t, "scope")
		r.Freezes = append(r.Freezes, freezeOf(scope, c.now.Add(time.Duration(rapid.IntRange(-10, 60).Draw(t, "for"))*time.Second)))
	}
	if rapid.Bool().Draw(t, "safe mode") {
		r.SafeMode = safeMode(rapid.Bool().Draw(t, "slow"))
	}
	r.Open = rapid.Bool().Draw(t, "open")
	r.AllowBelowFloor = rapid.Bool().Draw(t, "accept gap")
	if rapid.IntRange(0, 4).Draw(t, "paused") == 0 {
		r.Pause = &v1.Pause{Actor: "anna", CreateTime: stamp(c.now), Reason: reasons.Quote("lunch")}
	}
	return r
}

// randomEvent makes one random event: a failure, a recovery, or an operator's action.
func (c *cluster) randomEvent(t *rapid.T) {
	n := rapid.SampledFrom(c.nodes).Draw(t, "node")
	switch rapid.IntRange(0, 14).Draw(t, "event") {
	case 0, 1:
		n.State, n.StateChangeTime = v1.NodeState_NODE_STATE_DOWN, stamp(c.now)
	case 2, 3:
		if n.State == v1.NodeState_NODE_STATE_DOWN {
			c.comeBack(n.Id)
		}
	case 4:
		c.unheard[n.Id] = !c.unheard[n.Id]
	case 5:
		if c.drained(n.Id, time.Duration(rapid.IntRange(0, 100).Draw(t, "deadline"))*time.Second); rapid.Bool().Draw(t, "undrain") {
			n.Settings = &v1.NodeSettings{}
		}
	case 6:
		n.Mode = rapid.SampledFrom([]v1.AgentMode{v1.AgentMode_AGENT_MODE_ACT, v1.AgentMode_AGENT_MODE_OBSERVE}).Draw(t, "mode")
	case 7:
		n.HostFreeze = rapid.SampledFrom([]string{"", "disk work"}).Draw(t, "frozen")
	case 8:
		service := rapid.SampledFrom(five).Draw(t, "service")
		c.broken[instance{n.Id, service}] = !c.broken[instance{n.Id, service}]
		if node.Assignment(n, service) != nil {
			c.report(n, service, v1.ServiceState_SERVICE_STATE_FAILING)
		}
	case 9:
		c.restraints = anyRestraints(t, c)
	case 10:
		c.adopt(anyFloors(t, c, anyTopology(t)))
	case 11, 12:
		c.now = c.now.Add(time.Duration(rapid.IntRange(1, 100).Draw(t, "seconds")) * time.Second)
	default:
		c.settle(func() bool { return rapid.Bool().Draw(t, "finish") })
	}
	c.updateFloors()
}

// stepTo checks every wave: see checkMoves, checkRestraints and the floors there.
func TestNoStepBreaksAFloorAFreezeOrSafeModeWhateverIsLost(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := start(t, rapid.SampledFrom([]groups{noGroup, someGroup, oneGroup}).Draw(t, "groups"))
		c.noFailures = false
		c.adopt(anyFloors(t, c, anyTopology(t)))
		c.restraints = anyRestraints(t, c)
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			c.randomEvent(t)
			step := c.stepTo(c.viewOf(anyTarget(t, c)))
			if !step.Done && len(step.Moves) == 0 && len(step.Waiting) == 0 {
				t.Fatalf("nothing is done, without a word")
			}
			for _, h := range step.Held {
				if h.Why == nil {
					t.Fatalf("%v is held without a word", h.Move)
				}
			}
		}
	})
}

// slotsOfDrained returns the slots in the records of nodes that the operator
// drains.
func (c *cluster) slotsOfDrained() map[poolService]bool {
	slots := map[poolService]bool{}
	for _, n := range c.nodes {
		for _, a := range n.Assignments {
			if n.Settings.GetDrain() != nil && !a.StandIn {
				slots[poolService{a.Pool, a.Service}] = true
			}
		}
	}
	return slots
}

// drainBrings reports whether an operator's drain of a node causes a move.
func (c *cluster) drainBrings(m *v1.Move, drained map[poolService]bool) bool {
	begins := m.Action != v1.Action_ACTION_DRAIN && m.Action != v1.Action_ACTION_STOP
	return m.Cause == rebalance && (c.node(m.Node).Settings.GetDrain() != nil || begins && drained[poolService{m.Pool, m.Service}])
}

// checkUnasked checks that every move is caused by an operator's drain, because
// no plan was approved.
func (c *cluster) checkUnasked(step Step, drained map[poolService]bool) []*v1.Move {
	c.t.Helper()
	for _, m := range step.Moves {
		if !c.drainBrings(m, drained) {
			c.t.Fatalf("%s, and nobody approved it", write([]*v1.Move{m}))
		}
	}
	return step.Moves
}

// If the policy is approve, Roster makes only the moves of an approved plan and
// those that an operator's drain causes. If nothing else happens, it completes
// the approved plan.
func TestUnderApproveExactlyTheShownMovesAreMade(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := start(t, noGroup)
		c.noFailures = false
		top := anyFloors(t, c, anyTopology(t))
		approve(top.Policy)
		c.adopt(top)
		for range rapid.IntRange(1, 3).Draw(t, "losses") {
			n := rapid.SampledFrom(c.nodes).Draw(t, "lost")
			if rapid.Bool().Draw(t, "drained") {
				c.drained(n.Id, 0)
			} else {
				c.fail(n.Id)
			}
		}
		target := anyTarget(t, c)
		drained := c.slotsOfDrained()
		for c.settle(func() bool { return true }) || len(c.checkUnasked(c.stepTo(c.viewOf(target)), drained)) > 0 {
		}
		shown := map[moveKey]bool{}
		var approved []*v1.Approval
		for _, cause := range []v1.Cause{repair, rebalance} {
			p := Propose(c.viewOf(target), cause)
			if p == nil {
				continue
			}
			for _, m := range PlanMoves(p.Plan) {
				if m.Cause != cause {
					t.Fatalf("%v in a plan of %v", m, cause)
				}
				shown[keyOf(m)] = true
			}
			approved = append(approved, approval(p, false))
			if rapid.Bool().Draw(t, "one is enough") {
				break
			}
		}
		c.restraints.Approvals, c.waves = approved, nil
		c.runTo(target)
		done := map[moveKey]bool{}
		for _, w := range c.waves {
			for _, m := range w {
				if done[keyOf(m)] = true; !shown[keyOf(m)] && !c.drainBrings(m, drained) {
					t.Fatalf("%v was not shown", m)
				}
			}
		}
		if len(approved) == 1 {
			for key := range shown {
				if !done[key] {
					t.Fatalf("%v was shown and approved, and is not done\n%s", key, c.story())
				}
			}
		}
	})
}

// If no restart is needed, every stand-in starts in the next wave, whatever else
// is in progress.
func TestARepairNeverWaits(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := start(t, noGroup)
		c.noFailures = false
		for range rapid.IntRange(1, 15).Draw(t, "steps") {
			c.randomEvent(t)
			c.restraints = Restraints{Open: rapid.Bool().Draw(t, "order")}
			if rapid.Bool().Draw(t, "pause") {
				c.restraints.Pause = &v1.Pause{}
			}
			target := anyTarget(t, c)
			missing := map[instance]bool{}
			for _, l := range target.StandIns {
				n := c.node(l.Node)
				drains := false // after an operator's drain, a stand-in may not be a repair
				for _, other := range c.nodes {
					drains = drains || other.Settings.GetDrain() != nil
				}
				if node.Assignment(n, l.Service) == nil && n.State == v1.NodeState_NODE_STATE_UP && !drains && n.Mode != v1.AgentMode_AGENT_MODE_OBSERVE && n.HostFreeze == "" {
					missing[instance{l.Node, l.Service}] = true
				}
			}
			for _, m := range c.stepTo(c.viewOf(target)).Moves {
				if m.Action == v1.Action_ACTION_START && missing[instance{m.Node, m.Service}] {
					delete(missing, instance{m.Node, m.Service})
					if m.Cause != repair || !m.StandIn {
						t.Fatalf("%v", m)
					}
				}
			}
			if len(missing) > 0 {
				t.Fatalf("%v have to wait\n%s", missing, c.story())
			}
		}
	})
}
