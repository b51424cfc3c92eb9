package status

import (
	"cmp"
	"net"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/freeze"
	"roster/fsm/location"
	"roster/fsm/placement"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
	"roster/server/status/problems"
)

// lossOfHosts returns the nodes that are down, or silent in safe mode, as one loss. It may return nil.
func (t *sources) lossOfHosts() *loss {
	down := t.downReason()
	// The record of safe mode names a node for a moment after its return.
	silent := slices.DeleteFunc(explain.Nodes(t.silentInSafeMode()), t.isBack)
	ids := problems.Sorted(append(explain.Nodes(down), silent...))
	if len(ids) == 0 {
		return nil
	}
	l := &loss{problem: &problem{Cause: down, Shown: bare(down), NoSentence: down == nil}, services: map[string][]string{}}
	for _, id := range ids {
		l.services[id] = slice.Map(t.in.State.Node(id).GetAssignments(), (*v1.Assignment).GetService)
	}
	l.Is(downNodes)
	l.Fix.Step = run("systemctl start roster-agent", "on", reasons.List(ids), "host", "true")
	network := t.networkTest()
	if network != nil {
		l.Advises(network)
	}
	if network != nil || down == nil {
		l.Shown = reasons.New(reasons.SafeModeSilent, "silent", reasons.Number(len(ids)), "registered", reasons.Number(len(t.f.nodes)), "nodes", reasons.List(ids))
		l.Cause = cmp.Or(down, l.Shown)
	}
	l.Actions = t.portTests(ids)
	if off := slice.Filter(ids, t.isFenced); len(off) > 0 {
		fenced, powerOn := reasons.CutFix(reasons.New(reasons.HostsFenced, "nodes", reasons.List(off)))
		l.Actions = append(l.Actions, fenced)
		if len(off) == len(ids) {
			l.Fix.Step = reasons.With(run(watchStatus), powerOn)
		}
	}
	if blocked := slice.Find(down.GetDetails(), (*v1.Reason).GetCode, reasons.DovecotMayRun); blocked != nil {
		why, next := reasons.CutFix(blocked)
		l.Actions, l.Fix.Step = append(l.Actions, why), next
		return l
	}
	l.Actions = append(l.Actions, replacements(down)...)
	return l
}

// isBack reports whether a node has returned since safe mode began.
func (t *sources) isBack(id string) bool {
	n := t.in.State.Node(id)
	return n.GetState() == v1.NodeState_NODE_STATE_UP && n.GetReturnTime().AsTime().After(t.s.GetSafeMode().GetStartTime().AsTime())
}

// portTests says which silent nodes keep or lose their clients because of what other nodes find at their ports.
// That matters only for DNS, since balancers have their own checks.
func (t *sources) portTests(ids []string) (all []*v1.Reason) {
	if t.f.traffic.Topology.GetDns() == nil {
		return nil
	}
	having := func(reach health.Reach, getsClients bool) []string {
		return slice.Filter(ids, func(id string) bool {
			n := t.in.State.Node(id)
			return slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool {
				return t.f.traffic.Peers.Reach(n, a.GetService()) == reach && t.f.traffic.GetsClients(n, a.GetService()) == getsClients
			})
		})
	}
	if nodes := having(health.Reached, true); len(nodes) > 0 {
		all = append(all, reasons.New(reasons.PortsAnswer, "nodes", reasons.List(nodes)))
	}
	if nodes := having(health.Unreached, false); len(nodes) > 0 {
		all = append(all, reasons.New(reasons.PortsUnreached, "nodes", reasons.List(nodes)))
	}
	return all
}

// replacements says which nodes that are down get a replacement, and for which there is none.
func replacements(down *v1.Reason) (all []*v1.Reason) {
	for _, r := range down.GetDetails() {
		if explain.Is(r, reasons.SlotAtStake, reasons.SlotGivenAway) && len(r.GetDetails()) == 0 { // details say what prevents it
			all = append(all, r)
		}
	}
	if open := slice.Find(down.GetDetails(), (*v1.Reason).GetCode, reasons.SlotsStayOpen); open != nil {
		all = append(all, reasons.New(reasons.NoReplacement, "nodes", open.GetArgs()["nodes"]))
	}
	return all
}

// networkTest returns how to find out whether the network has failed, or nil.
func (t *sources) networkTest() *v1.Reason {
	host, port, err := net.SplitHostPort(t.in.State.Member(t.in.Leader).GetAddress())
	if err != nil || t.s.GetSafeMode().GetSilentNodeCount() < 2 { // a single silent node has probably failed
		return nil
	}
	return reasons.New(reasons.FixCheckNetwork, "address", host+" "+port)
}

// downReason names all nodes that are down: what the operator can do, and what
// happens to their mailboxes and slots. It returns nil if none is down.
func (t *sources) downReason() *v1.Reason {
	lost := slice.Filter(t.f.nodes, t.f.isLost)
	if len(lost) == 0 {
		return nil
	}
	ids := reasons.List(t.nodeIDs(t.f.isLost))
	place := ""
	if len(lost) > 1 {
		place = location.Exactly(t.f.nodes, t.f.isLost)
	}
	r := reasons.New(reasons.NodeDown, "nodes", ids, "place", place)
	if t.s.GetSafeMode() == nil { // in safe mode, the cause may be the network
		reasons.With(r, reasons.New(reasons.FixStartAgents, "nodes", ids))
	}
	reasons.With(r, limitedReasons(t.mailboxes(t.f.isLost), itself)...)
	atStake := t.atStake(lost)
	reasons.With(r, atStake...)
	gone := slots{}
	for _, n := range lost {
		gone.add(n, poolsGone(n)...)
	}
	if len(gone.nodes) > 0 {
		reasons.With(r, reasons.New(reasons.SlotGivenAway, gone.args()...))
	}
	mayRemove := t.canAct() && len(atStake) == 0 && t.s.GetSafeMode() == nil
	if blocked := t.blockingDovecot(); blocked != nil && t.s.GetSafeMode() == nil {
		reasons.With(r, blocked)
	} else if mayRemove && !hasStrandedMail(lost[0]) {
		reasons.With(r, reasons.New(reasons.FixRemoveNode, "node", lost[0].GetId()))
	}
	return r
}

func hasStrandedMail(n *v1.Node) bool { return node.Stranded(n) != nil }

// slots collects the nodes and pools that one sentence names.
type slots struct{ nodes, pools []string }

func (s *slots) add(n *v1.Node, pools ...string) {
	if len(pools) > 0 {
		s.nodes = append(s.nodes, n.GetId())
		s.pools = append(s.pools, pools...)
	}
}

func (s *slots) args() []string {
	slices.SortFunc(s.pools, placement.Compare)
	return []string{"nodes", reasons.List(s.nodes), "pools", reasons.List(slices.Compact(s.pools))}
}

// atStake explains what will happen to each slot of the nodes that are down: another node
// takes it at a certain time, a freeze or policy prevents that, or no node can take it.
// Slots with the same outcome share one reason, which shows the earliest time. In the
// first phase of safe mode, atStake returns nil: safeMode says when repairs resume.
func (t *sources) atStake(lost []*v1.Node) (all []*v1.Reason) {
	if h := t.s.GetSafeMode(); h != nil && !h.GetSlow() {
		return nil
	}
	type group struct {
		slots
		first time.Time
		why   *v1.Reason
	}
	var groups []*group
	var open []string
	for _, n := range lost {
		at := n.GetStateChangeTime().AsTime().Add(t.f.policy.GetReplaceAfter().AsDuration())
		for _, pool := range t.f.slotsOf(n) {
			if len(unreadable(n, t.f.pools[pool])) > 0 {
				continue // no other node can serve these mailboxes
			}
			isGone := node.SlotGone(n, t.f.pools[pool], t.f.policy, t.in.Now)
			if isGone && !t.f.short[pool] {
				continue // another node is about to get the slot
			}
			if t.f.refilled[pool] <= 0 {
				open = append(open, n.GetId())
				continue
			}
			if isGone {
				continue // a further slot of the pool is reassigned later
			}
			if !t.canAct() {
				continue
			}
			why := t.forbidsReplacement(pool, at)
			i := slices.IndexFunc(groups, func(g *group) bool { return reasons.Key(g.why) == reasons.Key(why) })
			if i < 0 {
				i = len(groups)
				groups = append(groups, &group{first: at, why: why})
			}
			groups[i].add(n, pool)
			groups[i].first = moment.Earlier(groups[i].first, at)
		}
	}
	for _, g := range groups {
		g.nodes = slices.Compact(g.nodes)
		all = append(all, reasons.With(reasons.New(reasons.SlotAtStake, t.until(timestamppb.New(g.first), g.args()...)...), g.why))
	}
	if len(open) > 0 {
		all = append(all, reasons.New(reasons.SlotsStayOpen, "nodes", reasons.List(slices.Compact(open))))
	}
	return all
}

// poolsGone returns the pools in which a node that is down has lost its slot. They may repeat.
func poolsGone(n *v1.Node) (pools []string) {
	for _, a := range n.GetAssignments() {
		if a.GetStandIn() && a.GetPool() != "" {
			pools = append(pools, a.GetPool())
		}
	}
	return pools
}

// forbidsReplacement returns the freeze or the policy that will keep Roster
// from giving away a slot of the pool at that time, or nil if nothing will.
func (t *sources) forbidsReplacement(pool string, at time.Time) *v1.Reason {
	for _, f := range t.s.GetFreezes() {
		// The replacement node is not known yet, so only cluster and pool freezes count.
		if freeze.InForce(f, at) && freeze.Covers(f.GetScope(), &v1.Node{}, &v1.Move{Pool: pool}) {
			return reasons.New(reasons.Frozen, t.until(f.GetExpireTime(), "scope", f.GetScope())...)
		}
	}
	switch t.f.policy.GetRepair() {
	case v1.Automation_AUTOMATION_OFF:
		return reasons.New(reasons.PolicyOff, "policy", "repair")
	case v1.Automation_AUTOMATION_APPROVE:
		return reasons.New(reasons.PolicyNeedsApproval, "policy", "repair")
	}
	return nil
}
