package rollout

import (
	"reflect"

	"roster/fsm/floor"
	v1 "roster/proto/roster/v1"
)

// readyNow counts the ready nodes as the design defines them.
func (c *cluster) readyNow() map[string]int { return c.countReady(func(string) bool { return true }) }

func (c *cluster) countReady(counted func(node string) bool) map[string]int {
	counts := map[string]int{}
	for _, n := range c.nodes {
		if n.State == v1.NodeState_NODE_STATE_DOWN || n.State == v1.NodeState_NODE_STATE_UNSPECIFIED || !counted(n.Id) {
			continue
		}
		for _, a := range n.Assignments {
			for _, r := range n.Reports {
				if r.Service == a.Service && a.Wanted == v1.Wanted_WANTED_SERVING && r.State == v1.ServiceState_SERVICE_STATE_SERVING && !r.CheckFailed {
					counts[a.Service]++
					for _, p := range c.parts {
						if p.Service == a.Service && liesIn(n, p.Where) {
							counts[floor.KeyOf(p)]++
						}
					}
				}
			}
		}
	}
	return counts
}

// updateFloors updates the floors in force in the state and in the checks, and
// compares the two.
func (c *cluster) updateFloors() {
	c.t.Helper()
	ready := c.readyNow()
	asked := map[string]uint32{}
	for _, p := range c.top.Pools {
		for _, name := range p.Services {
			for _, s := range c.top.Services {
				if s.Name == name {
					asked[name] = s.GetFloor()
				}
			}
		}
	}
	for _, p := range c.parts {
		asked[floor.KeyOf(p)] = p.Target
	}
	next := map[string]uint32{}
	for service, target := range asked {
		if f := c.inForce[service]; f < target && ready[service] < int(target) {
			next[service] = f
		} else {
			next[service] = target
		}
	}
	c.inForce = next
	counted := map[string]uint32{}
	for service, n := range ready {
		counted[service] = uint32(n)
	}
	c.floors = floor.Advance(c.floors, c.top, c.parts, nil)
	if got := floor.Count(c.nodes, c.floors); !reflect.DeepEqual(got, counted) {
		c.t.Fatalf("ReadyCounts is %v, really ready are %v", got, counted)
	}
	c.floors = floor.Advance(c.floors, c.top, c.parts, counted)
	got := map[string]uint32{}
	for service, f := range c.floors {
		got[service] = f.Floor
	}
	if !reflect.DeepEqual(got, c.inForce) {
		c.t.Fatalf("floors in force are %v, should be %v", got, c.inForce)
	}
}

// expectReady counts a service on a node as ready, for every floor that it will
// count for.
func (c *cluster) expectReady(counts map[string]int, n *v1.Node, service string) {
	counts[service]++
	for _, p := range c.parts {
		if p.Service == service && liesIn(n, p.Where) {
			counts[floor.KeyOf(p)]++
		}
	}
}
