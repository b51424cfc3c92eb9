package even

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"roster/fsm"
	"roster/fsm/freeze"
	"roster/internal/evidence"
	"roster/internal/health"
	"roster/internal/load/metric"
	"roster/internal/mail/service"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/trust/party"
)

// Group has the nodes that can take each other's clients: those of one service and store.
type Group struct {
	health.Group
	// Nodes are those with the grade good and a count of their sessions. Uncounted are the other ones.
	Nodes     []Node
	Uncounted []string
	// UncountedCapacity is that of the uncounted nodes that may get clients.
	UncountedCapacity float64
	// Version changes with the topology, and when one of Nodes comes, goes, restarts or is retried.
	Version string
	// Hold says why no session may end now, or is nil.
	Hold *v1.Reason

	// These fields are from the topology.
	Rebalances       bool
	Idle, DrainDelay time.Duration
	Policy           v1.Automation
}

// Node is one node of a group.
type Node struct {
	ID                 string
	Capacity, Sessions float64
	// Progress is what its agent has done for its last order. It may be nil.
	Progress *v1.SessionProgress
	// Keeps says why it may end no session, or is nil.
	Keeps *v1.Reason
}

// mostSessions is the highest figure that can be true.
const mostSessions = 10_000_000

// Groups returns the groups whose sessions are long, sorted. figures has those of each node, and may be nil.
func Groups(state *fsm.State, figures map[string][]*v1.Figure, now time.Time) (all []Group) {
	c := &cluster{State: state, now: now, figures: figures, peers: health.CountOnce(state.Nodes())}
	c.evidence = evidence.Reports{Nodes: state.Nodes(), Renderers: state.Renderers(), Verifiers: state.Verifiers()}.List()
	members := make(map[health.Group][]*v1.Node)
	for _, n := range state.Nodes() {
		for _, a := range n.GetAssignments() {
			if c.isJudged(n, a.GetService()) {
				key := health.GroupOf(n, a.GetService())
				members[key] = append(members[key], n)
			}
		}
	}
	for _, key := range slices.SortedFunc(maps.Keys(members), compareGroups) {
		all = append(all, c.group(key, members[key]))
	}
	return all
}

func compareGroups(a, b health.Group) int {
	return cmp.Or(cmp.Compare(a.Service, b.Service), cmp.Compare(a.Store, b.Store))
}

// cluster is what Groups reads.
type cluster struct {
	*fsm.State
	now      time.Time
	figures  map[string][]*v1.Figure
	peers    func() health.Peers
	evidence evidence.List
}

func (c *cluster) settings(name string) *v1.Service {
	return slice.Find(c.Effective().GetServices(), (*v1.Service).GetName, name)
}

// isJudged reports whether a service on a node has long sessions that another node could have. With `users`,
// the groups of users decide that. A proxy of the operator would send each client back to its node.
func (c *cluster) isJudged(n *v1.Node, name string) bool {
	traits, store := service.Of(name), node.Store(n, name)
	couldMove := traits.Long && !traits.Confirms && !node.Claim(n, name).GetUserProxy()
	isLong := couldMove || c.settings(name).GetRebalanceSessions()
	keepsUsers := node.HasUsers(n, name) && usergroup.On(c.UserTable(store).GetGrouping())
	return isLong && store != node.Local && !node.Unplaced(n, name) && !keepsUsers
}

func (c *cluster) group(key health.Group, nodes []*v1.Node) Group {
	settings, policy := c.settings(key.Service), c.Effective().GetPolicy()
	g := Group{
		Group: key, Rebalances: settings.GetRebalanceSessions(), Idle: settings.GetDrainIdle().AsDuration(),
		DrainDelay: policy.GetDrainDelay().AsDuration(), Policy: policy.GetRebalance(),
	}
	var version strings.Builder
	for _, n := range nodes {
		counted, is := c.node(n, key.Service)
		if !is {
			g.Uncounted = append(g.Uncounted, n.GetId())
			if health.Working(n, key.Service) {
				g.UncountedCapacity += float64(n.GetCapacity())
			}
			continue
		}
		g.Nodes = append(g.Nodes, counted)
		if g.Rebalances {
			ready, retried := health.ReadySince(node.Report(n, key.Service)), node.Assignment(n, key.Service).GetRetryTime().AsTime()
			fmt.Fprintln(&version, counted.ID, counted.Capacity, counted.Keeps == nil, ready.UnixNano(), retried.UnixNano())
		}
	}
	if g.Rebalances {
		fmt.Fprintln(&version, c.Topology().GetRevision())
		g.Version, g.Hold = version.String(), c.hold(key.Service, nodes)
	}
	return g
}

// node returns a node as a part of its group, and whether it counts.
func (c *cluster) node(n *v1.Node, name string) (counted Node, counts bool) {
	i := slices.IndexFunc(c.figures[n.GetId()], func(f *v1.Figure) bool { return f.GetService() == name && f.GetMetric() == metric.Sessions })
	if i < 0 || !health.Working(n, name) || health.Of(n, name).Grade != health.Good {
		return Node{}, false
	}
	figure := c.figures[n.GetId()][i]
	counted = Node{
		ID: n.GetId(), Capacity: float64(max(1, n.GetCapacity())), Sessions: figure.GetValue(), Progress: figure.GetProgress(),
		Keeps: forbiddenByNode(n, name),
	}
	return counted, counted.Sessions <= mostSessions
}

// forbiddenByNode returns the freeze file, `mode: observe` or `never_stop` that keeps the sessions of a node.
func forbiddenByNode(n *v1.Node, name string) *v1.Reason {
	if block := node.AgentBlock(n); block != node.NoBlock {
		return block.Reason(n)
	}
	if node.Claim(n, name).GetNeverStop() {
		return reasons.New(reasons.ServiceNeverStopped, "service", name, "node", n.GetId())
	}
	return nil
}

// hold returns why no session of a group may end now, or nil. Sessions should move once, when the work or
// the failure is over, and only to nodes that work.
func (c *cluster) hold(name string, nodes []*v1.Node) *v1.Reason {
	switch {
	case c.SafeMode() != nil:
		return reasons.New(reasons.SafeModeHolds)
	case maintenance.Active(c.Maintenance()):
		return reasons.New(reasons.WorkIsUnderWay, "during", "maintenance")
	case c.RolloutOrder().GetOpen():
		return reasons.New(reasons.WorkIsUnderWay, "during", "rollout")
	}
	freezes := c.Freezes()
	for _, n := range nodes {
		a := node.Assignment(n, name)
		if f := freeze.Covering(freezes, n, &v1.Move{Service: name, Pool: a.GetPool()}, c.now); f != nil {
			return freeze.Reason(f)
		}
		if !health.Working(n, name) && !c.isGivenUp(n, a) {
			return reasons.New(reasons.PeerNotReady, "service", name, "node", n.GetId())
		}
		if health.Working(n, name) && health.IsUnsteady(n, name) {
			return health.KeepsFailing(n, name)
		}
	}
	return cmp.Or(c.contradiction(nodes), c.laggingBalancer())
}

// isGivenUp reports whether a node has not been ready for replace_after, and gets no clients. It may keep its
// assignment for weeks, if no other node can take it.
func (c *cluster) isGivenUp(n *v1.Node, a *v1.Assignment) bool {
	since := slices.MaxFunc([]time.Time{n.GetStateChangeTime().AsTime(), a.GetChangeTime().AsTime(), a.GetUnreadyTime().AsTime()}, time.Time.Compare)
	isLong := c.now.Sub(since) > c.Effective().GetPolicy().GetReplaceAfter().AsDuration()
	return isLong && a.GetWanted() == v1.Wanted_WANTED_SERVING && c.peers().HalfReady(n, a.GetService())
}

// contradiction returns what a balancer or a verifier says against one of the nodes, or nil.
func (c *cluster) contradiction(nodes []*v1.Node) *v1.Reason {
	for _, item := range c.evidence {
		concerns := item.Node == "" || slice.Find(nodes, (*v1.Node).GetId, item.Node) != nil
		if concerns && item.Why.GetCode() != reasons.MailStalls {
			return item.Why
		}
	}
	return nil
}

// laggingBalancer names a balancer that may lack a node or its weight, or returns nil.
func (c *cluster) laggingBalancer() *v1.Reason {
	for _, r := range c.Renderers() {
		if r.GetFailure() != "" || party.RendererSilent(r, c.now) {
			return reasons.New(reasons.BalancerLags, "name", r.GetName())
		}
	}
	return nil
}
