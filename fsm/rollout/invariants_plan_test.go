package rollout

import (
	"maps"
	"reflect"
	"slices"

	"roster/fsm/floor"
	v1 "roster/proto/roster/v1"
)

// mustEnd checks that the rollout is done, unless a floor is higher than the
// number of slots.
func (c *cluster) mustEnd(step Step) {
	c.t.Helper()
	slots := map[string]int{}
	for id, set := range c.view().Target.Wanted(c.top) {
		for service := range set {
			slots[service]++
			for _, p := range c.parts {
				if p.Service == service && liesIn(c.node(id), p.Where) {
					slots[floor.KeyOf(p)]++
				}
			}
		}
	}
	for key, floor := range c.inForce {
		if slots[key] < int(floor) {
			return
		}
	}
	c.mustBeDone(step)
}

// mustBeDone checks that every node serves exactly what the target says.
func (c *cluster) mustBeDone(step Step) {
	c.t.Helper()
	if !step.Done {
		c.t.Fatalf("not done: %v", step.Waiting)
	}
	target := c.view().Target
	wanted, standInPools := target.Wanted(c.top), target.StandInServices()
	for _, n := range c.nodes {
		set := map[string]string{}
		for _, a := range n.Assignments {
			if a.Wanted == v1.Wanted_WANTED_SERVING {
				set[a.Service] = a.Pool
			} else {
				set[a.Service] = "draining"
			}
		}
		want := maps.Clone(wanted[n.Id])
		if want == nil {
			want = map[string]string{}
		}
		maps.Copy(want, standInPools[n.Id])
		if !reflect.DeepEqual(set, want) {
			c.t.Fatalf("%s has %v, the target wants %v\n%s", n.Id, set, want, c.story())
		}
	}
}

// mustBeAsPlanned checks that the rollout made the planned waves and reached the
// planned result.
//
// If the plan breaks floors, the rollout must stop before the first wave that
// breaks one. It makes the rest after the operator accepts that.
func (c *cluster) mustBeAsPlanned(plan *v1.Plan, view View, waves [][]*v1.Move) {
	c.t.Helper()
	if plan.KeepsFloors != (len(plan.BelowFloor) == 0) {
		c.t.Fatalf("keeps_floors is %v, with %d gaps", plan.KeepsFloors, len(plan.BelowFloor))
	}
	if !plan.KeepsFloors && !c.restraints.AllowBelowFloor {
		if first := int(plan.BelowFloor[0].Wave); len(waves) != first-1 {
			c.t.Fatalf("wave %d breaks a floor, and %d came", first, len(waves))
		}
		before := len(c.waves)
		c.restraints.AllowBelowFloor = true
		c.run()
		c.restraints.AllowBelowFloor = false
		waves = append(slices.Clone(waves), c.waves[before:]...)
	}
	if len(waves) != len(plan.Waves) {
		for _, w := range plan.Waves {
			c.t.Logf("announced: %s", write(WaveMoves(w)))
		}
		c.t.Fatalf("%d waves were announced, %d came\n%s", len(plan.Waves), len(waves), c.story())
	}
	for i, w := range waves {
		if got, want := write(w), write(WaveMoves(plan.Waves[i])); got != want {
			c.t.Fatalf("wave %d is %s, announced was %s", i, got, want)
		}
	}
	c.mustLeaveAsPlanned(plan, len(c.waves)-len(waves))
	if !reflect.DeepEqual(c.view().Target.Wanted(c.top), view.Target.Wanted(c.top)) {
		c.t.Fatalf("the target changed on the way")
	}
}

// checkBelowFloor checks a wave that breaks a floor. The operator must have
// accepted that. The wave must change one node and contain no repair. No other
// moveOf may be in progress or possible.
func (c *cluster) checkBelowFloor(v View, step Step, broken int) {
	c.t.Helper()
	if !v.Restraints.AllowBelowFloor {
		c.t.Fatalf("%s breaks a floor, and nobody accepted that", write(step.Moves))
	}
	if broken == 0 {
		c.t.Fatalf("%s breaks no floor, and is called a gap", write(step.Moves))
	}
	for _, m := range step.Moves {
		if m.Node != step.Moves[0].Node || m.Cause == v1.Cause_CAUSE_REPAIR {
			c.t.Fatalf("%s breaks a floor", write(step.Moves))
		}
	}
	for _, n := range c.nodes {
		for _, a := range n.Assignments {
			state := reported(n, a.Service)
			starts := a.Wanted == v1.Wanted_WANTED_SERVING && state != v1.ServiceState_SERVICE_STATE_SERVING
			drains := state == v1.ServiceState_SERVICE_STATE_DRAINING && c.now.Before(sessionsEnd(n, a).Add(StopGrace))
			if n.State != v1.NodeState_NODE_STATE_DOWN && (starts || drains) && c.now.Before(a.ChangeTime.AsTime().Add(StartDeadline)) {
				c.t.Fatalf("%s breaks a floor, and %s on %s is on its way\n%s", write(step.Moves), a.Service, n.Id, c.story())
			}
		}
	}
	v.Restraints.AllowBelowFloor = false
	if without := Next(v); len(without.Moves) > 0 || len(without.Waiting) == 0 {
		c.t.Fatalf("%s breaks a floor, and %s could be done", write(step.Moves), write(without.Moves))
	}
}

// mustLeaveAsPlanned checks that each wave left the planned number of ready
// nodes.
func (c *cluster) mustLeaveAsPlanned(plan *v1.Plan, before int) {
	c.t.Helper()
	for i, w := range plan.Waves {
		committed, finished := c.committed[before+i], c.readyNow()
		if before+i < len(c.finished) {
			finished = c.finished[before+i]
		}
		told := map[string]bool{}
		for _, r := range w.Ready {
			key := floor.Key(r.Service, r.Part)
			told[key] = true
			if int(r.Committed) != committed[key] || int(r.Settled) != finished[key] {
				c.t.Fatalf("wave %d was to leave %d %s, then %d; it left %d, then %d\n%s", i, r.Committed, key, r.Settled, committed[key], finished[key], c.story())
			}
		}
		for key := range committed {
			if !told[key] {
				c.t.Fatalf("wave %d says nothing of %s", i, key)
			}
		}
	}
}
