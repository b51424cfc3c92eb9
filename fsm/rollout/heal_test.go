package rollout

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	v1 "roster/proto/roster/v1"
)

// heal repairs every failure and removes all restraints.
func (c *cluster) heal() {
	c.restraints, c.unheard, c.broken = Restraints{}, map[string]bool{}, map[instance]bool{}
	for _, n := range c.nodes {
		n.Mode, n.HostFreeze, n.Backoffs, n.Settings = v1.AgentMode_AGENT_MODE_ACT, "", nil, &v1.NodeSettings{}
		if n.State == v1.NodeState_NODE_STATE_DOWN {
			c.comeBack(n.Id)
		}
	}
	c.updateFloors()
}

// injectFailures makes one random event and carries out some waves, sometimes until the
// cluster is stable. run fails if the cluster switches between two states for
// ever.
func (c *cluster) injectFailures(t *rapid.T) {
	if rapid.IntRange(0, 6).Draw(t, "cordon") == 0 {
		n := rapid.SampledFrom(c.nodes).Draw(t, "node")
		n.Settings = &v1.NodeSettings{Cordoned: !n.Settings.GetCordoned(), Drain: n.Settings.GetDrain()}
	} else {
		c.randomEvent(t)
	}
	c.restraints = Restraints{}
	for _, n := range c.nodes {
		n.Mode, n.HostFreeze = v1.AgentMode_AGENT_MODE_ACT, ""
	}
	for range rapid.IntRange(0, 3).Draw(t, "waves") {
		if c.step(); rapid.Bool().Draw(t, "finish") {
			c.settle(func() bool { return true })
		}
	}
	if rapid.IntRange(0, 3).Draw(t, "rest") == 0 {
		c.run()
	}
	c.now = c.now.Add(time.Duration(rapid.IntRange(0, 400).Draw(t, "seconds")) * time.Second)
}

// This test uses targets from package placement. The cluster must become stable
// during and after any failures. After all failures are repaired, no stand-in may
// remain.
func TestTheTargetIsReachedAfterAllFailuresEnd(t *testing.T) {
	for name, g := range map[string]groups{"live": noGroup, "some restart": someGroup, "all restart": oneGroup} {
		t.Run(name, func(t *testing.T) {
			rapid.Check(t, func(t *rapid.T) {
				c := start(t, g)
				c.noFailures = false
				top := spareFloors(t, c, anyTopology(t))
				for _, p := range top.Pools {
					p.StandIn = new(rapid.IntRange(0, 3).Draw(t, "stand_in") > 0)
					p.Priority = int32(rapid.IntRange(0, 2).Draw(t, "priority"))
				}
				c.adopt(top)
				for range rapid.IntRange(1, 25).Draw(t, "while") {
					c.injectFailures(t)
				}
				c.heal()
				c.adopt(spareFloors(t, c, proto.CloneOf(c.top)))
				for range 6 {
					c.run()
					c.now = c.now.Add(2 * time.Hour)
				}
				step := c.run()
				if g != noGroup {
					return // a floor may block a restart for ever
				}
				c.mustBeDone(step)
				for _, n := range c.nodes {
					for _, a := range n.Assignments {
						if a.StandIn || a.Wanted != v1.Wanted_WANTED_SERVING {
							t.Fatalf("%s on %s: %v\n%s", a.Service, n.Id, a, c.story())
						}
					}
				}
			})
		})
	}
}
