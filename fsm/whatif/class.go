package whatif

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"roster/fsm/eligible"
	"roster/fsm/floor"
	"roster/fsm/freeze"
	"roster/fsm/location"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// classes groups nodes that no rule distinguishes. The loss of any node in a
// class has the same consequences, except for node names. It returns the class of
// each node and the nodes of each class, as indexes. The nodes must be sorted by
// id.
func (c *Cluster) classes(nodes []*v1.Node) (of []int, members [][]int) {
	rules := c.rules()
	numbers := map[string]int{}
	of = make([]int, len(nodes))
	for i, n := range nodes {
		key := rules.key(n)
		number, known := numbers[key]
		if !known {
			number = len(members)
			numbers[key], members = number, append(members, nil)
		}
		of[i], members[number] = number, append(members[number], i)
	}
	return of, members
}

// rules has the criteria that make placement, rollout and safe mode treat nodes
// differently.
type rules struct {
	labels    []string // labels whose values matter
	wheres    []map[string]*v1.LabelValues
	lists     []func(*v1.Node) bool // each reports whether a node is in one `nodes` or `exclude` of a pool
	scopes    []string              // scopes of freezes
	senders   health.Senders
	policy    *v1.Policy
	now       time.Time
	preferred map[string]string // by node id: the pools that the node returns to after an abort
	servers   map[string][]int  // see serversByNode
	unfenced  []string          // see failedFenceTests
}

func (c *Cluster) rules() *rules {
	r := &rules{labels: slices.Clone(eligible.BuiltinLabels), policy: c.Topology.GetPolicy(), now: c.Now, preferred: map[string]string{}}
	r.servers, r.senders = serversByNode(floor.FindShared(c.Nodes)), health.SendersOf(c.Topology, c.Nodes)
	r.unfenced = failedFenceTests(c.Nodes)
	for _, p := range c.Topology.GetPools() {
		for _, key := range p.GetSpread() {
			// Ids are unique, so spreading over them has no effect.
			if key != "id" {
				r.labels = append(r.labels, key)
			}
		}
		r.wheres = append(r.wheres, p.GetWhere(), eligible.Properties(p.GetWhere()))
		for _, patterns := range [][]string{p.GetNodes(), p.GetExclude()} {
			if len(patterns) > 0 {
				r.lists = append(r.lists, eligible.Selects(&v1.Pool{Nodes: patterns}))
			}
		}
	}
	for _, s := range c.Topology.GetServices() {
		r.wheres = append(r.wheres, s.GetRequires())
		for _, f := range s.GetFloors() {
			r.wheres = append(r.wheres, f.GetWhere())
			if f.GetPer() != "" {
				r.labels = append(r.labels, f.GetPer())
			}
		}
	}
	r.scopes = slice.Map(c.Restraints.Freezes, (*v1.Freeze).GetScope)
	for _, s := range c.Prefer {
		r.preferred[s.GetNode()] += s.GetPool() + ","
	}
	slices.Sort(r.labels)
	r.labels = slices.Compact(r.labels)
	return r
}

// key returns the same string for nodes that all rules treat alike. The key must contain
// only fields that rules read. Most other fields, such as ids and times, differ between any
// two nodes. With such a field, each node would be its own class and would need its own
// simulation.
func (r *rules) key(n *v1.Node) string {
	var b strings.Builder
	write := func(parts ...any) {
		for _, p := range parts {
			fmt.Fprint(&b, p, "\x00")
		}
	}
	write(n.GetCapacity(), n.GetState(), n.GetMode(), r.preferred[n.GetId()])
	write(n.GetSettings().GetCordoned(), n.GetSettings().GetDrain() != nil, n.GetSettings().GetDrain().GetAllowStop(), n.GetHostFreeze() != "", n.GetAhead() != nil, n.GetUnconfirmed(), n.GetNeedsPool(), n.GetLocalData())
	if n.GetState() != v1.NodeState_NODE_STATE_UP {
		write(n.GetStateChangeTime().AsTime().UnixNano())
	}
	if n.GetReturnTime() != nil && !health.StableAfterReturn(n, r.policy, r.now) {
		write(n.GetReturnTime().AsTime().UnixNano(), n.GetFlaps())
	}
	for _, key := range r.labels {
		value, there := location.Label(n, key)
		write(value, there)
	}
	for _, where := range r.wheres {
		if len(where) > 0 {
			write(location.Matches(n, where))
		}
	}
	for _, has := range r.lists {
		write(has(n))
	}
	if servers := r.servers[n.GetId()]; len(servers) > 0 {
		write(servers)
	}
	for _, scope := range r.scopes {
		write(freeze.Covers(scope, n, nil))
	}
	for _, claim := range n.GetClaims().GetServices() {
		b.WriteString(claim.GetName())
		if claim.GetDaemon() != "" || claim.GetStorage() != "" || claim.GetAlwaysOn() || claim.GetNeverStop() {
			write(claim.GetChangeMode(), claim.GetDaemon(), claim.GetStorage(), claim.GetAlwaysOn(), claim.GetNeverStop())
		}
		b.WriteString("\x00" + claim.GetDeliversTo() + "\x00")
	}
	if n.GetMissedHeartbeats() {
		b.WriteString("\x06")
	}
	for _, t := range n.GetBackoffs() {
		write(t.GetService(), t.GetFailures(), t.GetLastFailureTime().AsTime().UnixNano())
	}
	r.identity(&b, n)
	r.set(&b, n)
	return b.String()
}

// identity writes to b the health of a node, its slow starts, and whether it may send and have users.
func (r *rules) identity(b *strings.Builder, n *v1.Node) {
	for _, claim := range n.GetClaims().GetServices() {
		if start := health.ExpectedStart(n, claim.GetName()); start != health.QuickStart {
			fmt.Fprint(b, "\x03", claim.GetName(), start)
		}
		if health.IsUnsteady(n, claim.GetName()) || health.ReportsNoRoom(n, claim.GetName()) {
			fmt.Fprint(b, "\x07", claim.GetName(), health.IsUnsteady(n, claim.GetName()), node.Report(n, claim.GetName()).GetTooFewNodes())
		}
		if health.LacksStorage(n, claim.GetName()) {
			fmt.Fprint(b, "\x05", claim.GetName())
		}
		if store := health.OpenedStore(n, claim.GetName()); store != "" {
			fmt.Fprint(b, "\x04", claim.GetName(), health.HasUserProxy(n, store))
		}
		if is := health.Of(n, claim.GetName()); is.Preference() != health.Good {
			fmt.Fprint(b, "\x02", claim.GetName(), is.Outlook, is.Doubtful, is.Cause)
		}
	}
	if u := node.Users(n); u != nil {
		fmt.Fprint(b, u.GetCanFence(), u.GetGrouping(), health.GuardFault(n, v1.Grouping_GROUPING_BY_NAME).String(), n.GetHostMembers())
		for _, id := range r.unfenced {
			passed, tested := u.GetFenceTests()[id]
			fmt.Fprint(b, id == n.GetId(), passed, tested)
		}
	}
	fmt.Fprint(b, n.GetUserGroups() > 0)
	if r.senders.NeedPTR {
		fmt.Fprint(b, r.senders.Refused(n) != nil, r.senders.Unknown(n), r.senders.AwaitsCheck(n))
	}
}

// set writes a node's assignments and their states to b.
func (r *rules) set(b *strings.Builder, n *v1.Node) {
	for _, a := range n.GetAssignments() {
		fmt.Fprint(b, "\x01", a.GetService(), "\x00", a.GetPool(), "\x00", a.GetStandIn(), a.GetWanted())
		report := node.Report(n, a.GetService())
		since := report.GetChangeTime().AsTime()
		// Once a service has been ready for long enough, its start time does not
		// matter.
		if node.CountsForFloor(n, a.GetService()) && !since.After(r.now) && !r.now.Before(since.Add(r.policy.GetReturnAfter().AsDuration())) {
			continue
		}
		fmt.Fprint(b, "\x00", health.FlagsOf(report), since.UnixNano(), a.GetChangeTime().AsTime().UnixNano(), a.GetRevision())
		fmt.Fprint(b, "\x00", a.GetUnreadyTime().AsTime().UnixNano(), a.GetRestartTime().AsTime().UnixNano(), n.GetReturnTime().AsTime().UnixNano())
		fmt.Fprint(b, "\x00", a.GetDnsWait().AsDuration(), a.GetDrainDelay().AsDuration(), a.GetDrainTimeout().AsDuration(), node.AgentLags(n))
		fmt.Fprint(b, "\x00", report.GetQueuedMessages() > 0, report.GetQueueKept(), node.StartLimit(report))
	}
}
