package rollout

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// unfixed lists the services below their floor that no node is starting, although
// a node that is up could start them.
func (c *cluster) unfixed() []string {
	var out []string
	ready := c.readyNow()
	for service, floor := range c.inForce {
		if ready[service] >= int(floor) {
			continue
		}
		eligible, coming := false, false
		for _, n := range c.nodes {
			a := node.Assignment(n, service)
			up := n.State == v1.NodeState_NODE_STATE_UP && n.Settings.GetDrain() == nil
			coming = coming || up && a != nil && !node.CountsForFloor(n, service)
			eligible = eligible || up && a == nil
		}
		if eligible && !coming {
			out = append(out, fmt.Sprintf("%s has %d of %d", service, ready[service], floor))
		}
	}
	return out
}

// worlds calls do for many clusters. It combines each of the six models with ten
// or twelve nodes, and with each loss. A loss is one node, or all nodes that have
// one service.
func worlds(t *testing.T, do func(t *testing.T, c *cluster, lost []string)) {
	t.Helper()
	for name, top := range examples() {
		for _, spare := range []bool{false, true} {
			nodes := tenNodes()
			if spare {
				nodes = append(nodes, newNode("node-11", "a2"), newNode("node-12", "c1"))
			}
			calm := running(t, nodes, top)
			losses := map[string][]string{}
			for _, n := range calm.nodes {
				losses[n.Id] = []string{n.Id}
				for _, a := range n.Assignments {
					losses[a.Service] = append(losses[a.Service], n.Id)
				}
			}
			for what, lost := range losses {
				if len(lost) > 4 {
					continue
				}
				t.Run(fmt.Sprintf("%s, spare %v, loss of %s", name, spare, what), func(t *testing.T) {
					do(t, running(t, nodes, top), lost)
				})
			}
		}
	}
}

// This test uses targets from package placement. After any loss, the next wave
// must restore the floors, and later waves must not move a service twice. After
// the nodes are back and stable, everything must be as the topology says.
func TestWhateverDiesFloorsAreFixedAndEverythingGoesBack(t *testing.T) {
	standIns := 0
	worlds(t, func(t *testing.T, c *cluster, lost []string) {
		for _, late := range []bool{false, true} {
			before := c.sets()
			for _, id := range lost {
				c.fail(id)
			}
			step := c.step()
			mustCause(t, step, repair)
			for _, m := range step.Moves {
				if m.StandIn {
					standIns++
				}
			}
			if left := c.unfixed(); len(left) > 0 {
				t.Fatalf("not fixed at once: %v\n%s", left, c.story())
			}
			c.run()
			c.mustRest()
			if late {
				c.now = c.now.Add(5 * time.Minute)
				c.run()
				c.mustRest()
			}
			for _, id := range lost {
				c.comeBack(id)
			}
			c.waves = nil
			c.run()
			for _, w := range c.waves {
				for _, m := range w {
					if m.Action == v1.Action_ACTION_DRAIN {
						t.Fatalf("%s before anything has settled", write(w))
					}
				}
			}
			c.now = c.now.Add(2 * time.Minute)
			c.run()
			c.mustRest()
			if after := c.sets(); !late && !maps.Equal(before, after) {
				t.Errorf("%v became %v", before, after)
			}
			c.mustOweNothing()
		}
	})
	if standIns == 0 {
		t.Errorf("no node ever stood in")
	}
}

// mustOweNothing checks that no stand-in remains.
func (c *cluster) mustOweNothing() {
	c.t.Helper()
	for _, n := range c.nodes {
		for _, a := range n.Assignments {
			if a.StandIn {
				c.t.Fatalf("%s still has the stand-in %s\n%s", a.Service, n.Id, c.story())
			}
		}
	}
}

// mustRest checks that the next wave has no moves.
func (c *cluster) mustRest() {
	c.t.Helper()
	if step := c.step(); len(step.Moves) > 0 {
		c.t.Fatalf("it does not rest: %s\n%s", write(step.Moves), c.story())
	}
}

// A drained node must end empty, or the step must name the floor that prevents
// it.
func TestWhateverIsDrainedEndsEmptyOrAFloorIsNamed(t *testing.T) {
	emptied := 0
	worlds(t, func(t *testing.T, c *cluster, lost []string) {
		ready := c.readyNow()
		c.restraints.Open = true
		for _, id := range lost {
			c.drained(id, time.Hour)
		}
		for _, cause := range c.causesOf(c.run) {
			if cause != rebalance {
				t.Errorf("a drain brings a %v", cause)
			}
		}
		c.mustRest()
		for _, id := range lost {
			if writeSet(c.node(id)) == "" {
				emptied++
				continue
			}
			mustWaitFor(t, c.step(), "FLOOR_BLOCKS_MOVE action=drain", "node="+id)
		}
		for service, floor := range c.inForce {
			if got := c.readyNow()[service]; got < min(int(floor), ready[service]) {
				t.Errorf("%s has %d ready, its floor is %d", service, got, floor)
			}
		}
		for _, id := range lost {
			c.node(id).Settings = &v1.NodeSettings{}
		}
		c.run()
		c.now = c.now.Add(2 * time.Minute)
		c.run()
		c.mustRest()
		c.mustOweNothing()
	})
	if emptied == 0 {
		t.Errorf("no node ended empty")
	}
}

// causesOf calls run and lists the causes of the moves that it makes.
func (c *cluster) causesOf(run func() Step) []v1.Cause {
	c.waves = nil
	run()
	var causes []v1.Cause
	for _, w := range c.waves {
		for _, m := range w {
			causes = append(causes, m.Cause)
		}
	}
	return causes
}

// The plan that waits for approval must have the same moves that policy auto
// would make. This is tested right after the loss, and again after other nodes
// have taken the slots.
func TestWhatIsProposedIsWhatAutoDoes(t *testing.T) {
	proposals := 0
	worlds(t, func(t *testing.T, c *cluster, lost []string) {
		for _, id := range lost {
			c.fail(id)
		}
		for range 2 {
			v := c.view()
			v.Topology = proto.CloneOf(c.top)
			v.Topology.Policy.Repair = automationApprove
			shown := PlanMoves(Propose(v, repair).GetPlan())
			c.waves = nil
			c.run()
			var done []*v1.Move
			for _, w := range c.waves {
				for _, m := range w {
					if m.Cause == repair {
						done = append(done, m)
					}
				}
			}
			if planID(shown) != planID(done) {
				t.Errorf("shown was %s, done was %s", write(shown), write(done))
			}
			proposals += len(done)
			c.now = c.now.Add(5 * time.Minute)
		}
	})
	if proposals == 0 {
		t.Errorf("nothing was ever proposed")
	}
}
