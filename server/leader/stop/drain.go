package stop

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/placement"
	"roster/fsm/rollout"
	"roster/fsm/whatif"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func isDrained(n *v1.Node) bool { return n.GetSettings().GetDrain() != nil }

// othersDrain reports whether a node that is not among ids still has services, and will lose them.
func othersDrain(nodes []*v1.Node, ids []string) bool {
	return slices.ContainsFunc(nodes, func(n *v1.Node) bool {
		return isDrained(n) && len(n.GetAssignments()) > 0 && !slices.Contains(ids, n.GetId())
	})
}

// withReplacements returns the nodes and floors after other nodes have started what a drain of ids
// lets them start. The nodes of ids have that order, and still serve as they do now. The other drained
// nodes are left out.
func withReplacements(c *whatif.Cluster, ids []string) ([]*v1.Node, map[string]*storev1.FloorInForce) {
	nodes, floors := c.Nodes, c.Floors
	if drained, err := c.WithDrains(ids, nil); err == nil && c.Topology != nil {
		then := *drained
		then.Restraints = rollout.Restraints{Open: true, Ordered: then.Restraints.Ordered}
		if target, err := placement.Place(then.Placement(then.Topology)); err == nil {
			_, end := rollout.Forward(then.Rollout(then.Topology, target))
			nodes, floors = end.Nodes, end.Floors
		}
	}
	asked := func(n *v1.Node) bool { return slices.Contains(ids, n.GetId()) }
	others := slice.Filter(nodes, func(n *v1.Node) bool { return !asked(n) && !isDrained(n) })
	for _, n := range slice.Filter(c.Nodes, asked) {
		if !isDrained(n) {
			n = node.Copy(n)
			n.Settings = &v1.NodeSettings{Drain: &v1.NodeDrain{CreateTime: timestamppb.New(c.Now)}}
		}
		others = append(others, n)
	}
	return others, floors
}

// gradeSpares adds a grade to the reasons that name only nodes which do not have the service yet. The
// text then advises no drain of those.
func gradeSpares(all []*v1.Reason, nodes []*v1.Node) {
	for _, why := range Only(all, reasons.OthersUnproven) {
		service, ids := why.GetArgs()["service"], strings.Split(why.GetArgs()["others"], ",")
		others := slice.Map(ids, func(id string) *v1.Node { return slice.Find(nodes, (*v1.Node).GetId, id) })
		if !slices.ContainsFunc(others, func(n *v1.Node) bool { return node.Assignment(n, service) != nil }) {
			why.Args["grade"] = health.Of(others[0], service).Grade.String()
		}
	}
}

// Unserved returns, for the chosen nodes, the services whose users have no ready node, and that the
// node would get if it were not drained. It leaves out a service that fails there.
func Unserved(c *whatif.Cluster, chosen func(*v1.Node) bool) map[string][]string {
	served := map[health.Group]bool{}
	for _, n := range c.Nodes {
		for _, a := range n.GetAssignments() {
			if health.Working(n, a.GetService()) {
				served[health.GroupOf(n, a.GetService())] = true
			}
		}
	}
	unserved := map[string][]string{}
	for _, n := range slice.Filter(c.Nodes, chosen) {
		for _, claim := range n.GetClaims().GetServices() {
			m := health.GroupOf(n, claim.GetName())
			if m.Store != "" && !served[m] && !served[health.Group{Service: m.Service}] && c.Floors[m.Service] != nil && !health.Of(n, m.Service).Sick {
				unserved[n.GetId()] = append(unserved[n.GetId()], m.Service)
			}
		}
	}
	if len(unserved) == 0 {
		return nil
	}
	target, err := placement.Place(Undrained(c.Placement(c.Topology), chosen))
	if err != nil {
		return nil
	}
	slots, standIns := target.Wanted(c.Topology), target.StandInServices()
	for id, services := range unserved {
		unserved[id] = slice.Filter(services, func(s string) bool { return slots[id][s] != "" || standIns[id][s] != "" })
	}
	return unserved
}

// Undrained returns a view in which the chosen nodes are up and not drained, if they are drained now.
func Undrained(view placement.View, chosen func(*v1.Node) bool) placement.View {
	view.Nodes = slice.Map(view.Nodes, func(n *v1.Node) *v1.Node {
		if isDrained(n) && chosen(n) {
			n = node.Copy(n)
			n.Settings, n.State, n.Backoffs = &v1.NodeSettings{Cordoned: n.GetSettings().GetCordoned()}, v1.NodeState_NODE_STATE_UP, nil
		}
		return n
	})
	return view
}
