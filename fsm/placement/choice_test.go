package placement

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"roster/fsm/eligible"
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// The test tries every choice of members with these sizes. None may be better than the
// result of Place. It compares the exclusive pools first, then each shared pool.
func TestNoOtherChoiceIsBetter(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v := View{Topology: anyTopology(t, 4), Nodes: anyNodes(t, 6, true)}
		enrich(t, v.Topology, v.Nodes, true)
		v.Prefer = anyPreferred(t, v.Topology, v.Nodes)
		target, err := Place(v)
		if err != nil {
			t.Fatal(err)
		}
		c, err := newCluster(v)
		if err != nil {
			t.Fatal(err)
		}
		m := c.chooseMembers()
		for k, x := range m.choices {
			if k == 0 || k >= c.exclusive {
				tryAll := &bruteForce{x, v}
				tryAll.compare(t, m.chosen[k])
			}
		}
		for _, s := range target.Slots {
			i, k := slices.IndexFunc(c.nodes, func(n nodeFacts) bool { return n.GetId() == s.Node }), c.byName[s.Pool]
			if m.chosen[k][i] != k && !m.isReserved(i, k) {
				t.Fatalf("%s is of %s and was not chosen", s.Node, s.Pool)
			}
		}
	})
}

// The search only looks at one node of each class. So a preference may read nothing that
// the signature of a node leaves out.
func TestNodesOfAClassCostTheSame(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v := View{Topology: anyTopology(t, 4), Nodes: anyNodes(t, 12, true)}
		enrich(t, v.Topology, v.Nodes, true)
		v.Prefer = anyPreferred(t, v.Topology, v.Nodes)
		c, err := newCluster(v)
		if err != nil {
			t.Fatal(err)
		}
		for _, x := range c.chooseMembers().choices {
			classes, of := x.classify()
			for i := range c.nodes {
				if got, want := x.class(i), classes[of[i]]; !reflect.DeepEqual(got, want) {
					t.Fatalf("%s: %+v, but its class has %+v%s", c.nodes[i].GetId(), got, want, describe(v.Topology, v.Nodes))
				}
			}
		}
	})
}

// bruteForce tries every choice of the members of some pools.
type bruteForce struct {
	*choice
	v View
}

func (c *bruteForce) compare(t *rapid.T, at []int) {
	got := make([]int, len(c.pools))
	for _, k := range at {
		if k != noPool {
			got[k]++
		}
	}
	mine := c.price(at)
	best, bestAt := mine, at
	left := slices.Clone(got)
	try := make([]int, len(at))
	var walk func(i int)
	walk = func(i int) {
		if i == len(at) {
			for _, n := range left {
				if n > 0 {
					return
				}
			}
			if price := c.price(try); slices.Compare(price, best) < 0 || slices.Equal(price, best) && c.earlier(try, bestAt) {
				best, bestAt = price, slices.Clone(try)
			}
			return
		}
		try[i] = noPool
		walk(i + 1)
		for _, k := range c.group {
			if left[k] > 0 && c.openings[k].refusals[i] == eligible.Yes {
				left[k]--
				try[i] = k
				walk(i + 1)
				left[k]++
			}
		}
	}
	walk(0)
	if !slices.Equal(bestAt, at) {
		t.Fatalf("%v costs %v, but %v was chosen, for %v%s", bestAt, best, at, mine, describe(c.v.Topology, c.v.Nodes))
	}
}

// earlier compares two choices node by node. It reports whether a has the earlier pool
// in the file at the first node that differs.
func (c *bruteForce) earlier(a, b []int) bool {
	for i := range a {
		if a[i] != b[i] {
			return b[i] == noPool || a[i] != noPool && a[i] < b[i]
		}
	}
	return false
}

// squares returns the sum of the squares of a pool's members, counted for each value of
// a spread key.
func (c *bruteForce) squares(at []int, k, level int) int {
	values, sum := map[string]int{}, 0
	for i, pool := range at {
		if pool == k {
			values[spreadValue(c.nodes[i].Node, c.pools[k].GetSpread(), level)]++
		}
	}
	for _, n := range values {
		sum += n * n
	}
	return sum
}

// price computes the cost of a choice in the way that the documentation describes it.
// The parts are: new slots if some stay open; new slots on nodes that are cordoned or
// not up; slots that differ from those before an aborted rollout; floors over parts;
// health, as far as it counts more than the spread; each spread key; starts; restarts;
// undrains; slots that move to another node; nodes with a worse grade; services that
// earlier choices have given to the node alone.
func (c *bruteForce) price(at []int) []int {
	const unhealthy, spreads, starts = 4, 5, 13
	p := make([]int, starts+6)
	for _, k := range c.group {
		for level := range c.pools[k].GetSpread() {
			p[spreads+level] += c.squares(at, k, level)
		}
		for _, q := range c.quotas[k] {
			have := 0
			for i, pool := range at {
				if pool == k && q.in[i] {
					have++
				}
			}
			p[3] += max(0, q.least-have)
		}
	}
	for i, k := range at {
		if k == noPool {
			continue
		}
		n, pool := &c.nodes[i], &c.pools[k]
		services, given := map[string]*v1.Assignment{}, map[string]bool{}
		for _, a := range n.GetAssignments() {
			if other, there := c.byName[a.Pool]; !there || other < c.exclusive || other <= k || !slices.Contains(c.pools[other].GetServices(), a.Service) {
				services[a.Service] = a
			}
		}
		all := true
		for s, service := range c.services {
			given[service.GetName()] = c.gives(i, s)
		}
		for _, service := range pool.GetServices() {
			all = all && given[service]
		}
		beforeSpread, afterMoves := c.priceOfHealth(i, k)
		p[unhealthy] += beforeSpread
		p[starts+4] += afterMoves
		p[starts+5] += c.givenAlone(i)
		holds := c.openings[k].hasSlot[i] && !all
		if !holds {
			p[starts+3]++
			if k >= c.exclusive && !all {
				p[starts+3]++
			}
			if c.keep && !c.openings[k].surplus {
				p[0] += 1 << (2 * (5 - c.openings[k].level))
				if all {
					p[0] -= 1<<(2*(5-c.openings[k].level)) - 1
				}
			}
			if !all && (n.GetState() != v1.NodeState_NODE_STATE_UP || n.GetSettings().GetCordoned()) {
				p[1]++
			}
		}
		if c.v.Prefer != nil && !slices.ContainsFunc(c.v.Prefer, func(s *v1.Slot) bool { return s.Pool == pool.GetName() && s.Node == n.GetId() }) {
			p[2]++
		}
		begins, stays := map[string]bool{}, map[string]bool{} // by service
		for _, service := range pool.GetServices() {
			a := services[service]
			switch {
			case given[service]:
			case a == nil:
				p[starts]++
				begins[service] = true
			default:
				stays[service] = true
				if a.Wanted == v1.Wanted_WANTED_DRAINING {
					p[starts+2]++
				}
				if other, there := c.byName[a.Pool]; there && other != k && slices.Contains(c.pools[other].GetServices(), service) {
					begins[service] = true // the service moves here from another pool
				}
			}
		}
		for service := range given {
			if given[service] {
				stays[service] = true
			}
		}
		group := func(service string) string {
			if claim := node.Claim(n.Node, service); claim.GetChangeMode() == v1.ChangeMode_CHANGE_MODE_RESTART {
				return claim.GetDaemon()
			}
			return ""
		}
		for service := range stays {
			for other := range begins {
				if !holds && group(service) != "" && group(service) == group(other) {
					p[starts+1]++
					break
				}
			}
		}
	}
	return p
}

// priceOfHealth returns the two costs of node i's health in pool k. The nodes of this test report
// nothing, so only the state `down` gives them a worse grade.
func (c *bruteForce) priceOfHealth(i, k int) (beforeSpread, afterMoves int) {
	if c.kept[k] != nil && !c.kept[k][i] {
		beforeSpread++
	}
	if c.nodes[i].GetState() != v1.NodeState_NODE_STATE_DOWN {
		return beforeSpread, 0
	}
	if !c.openings[k].hasSlot[i] && c.wouldBegin(i, k) {
		beforeSpread += int(health.Gone - health.Good)
	}
	return beforeSpread, 1
}

// givenAlone counts the services that earlier choices have given to node i, and to no other node.
func (c *bruteForce) givenAlone(i int) (count int) {
	for s := range c.services {
		if c.gives(i, s) && c.alone[s] {
			count++
		}
	}
	return count
}

// wouldBegin reports whether pool k would give node i a service that it does not serve yet, or
// serves for another pool.
func (c *bruteForce) wouldBegin(i, k int) bool {
	return slices.ContainsFunc(c.pools[k].GetServices(), func(service string) bool {
		a := node.Assignment(c.nodes[i].Node, service)
		other, there := c.byName[a.GetPool()]
		elsewhere := there && other != k && slices.Contains(c.pools[other].GetServices(), service)
		return !c.gives(i, c.numbers[service]) && (a.GetWanted() != v1.Wanted_WANTED_SERVING || elsewhere)
	})
}

// A preference for a field that no other rule reads needs only its entry in preferences.
func TestANewPreferenceNeedsOneEntry(t *testing.T) {
	before := preferences
	t.Cleanup(func() { preferences = arrange(before) })
	isOld := func(n *nodeFacts) bool { return n.GetAgentVersion() == "old" }
	// It replaces the last rule, so that the test needs no free room in solver.Cost.
	preferences = arrange(append(slices.Clone(before[:len(before)-1]), &preference{bits: 17, avoids: isOld, reason: "OLD_AGENT"}))

	v := View{Topology: topologyOf(count("mail", 1, "imap")), Nodes: plainNodes(2)}
	v.Nodes[0].AgentVersion = "old"
	if got := slots(mustPlace(t, v)); got != "mail: node-2" {
		t.Errorf("slots: %s", got)
	}
	if got := reasonAgainst(explain(t, v, "imap", "node-1"), "mail"); got != "OLD_AGENT" {
		t.Errorf("reason: %s", got)
	}
}
