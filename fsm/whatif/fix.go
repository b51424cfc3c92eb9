package whatif

import (
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/eligible"
	"roster/fsm/topology"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// maxTried limits how many harmful losses are simulated to test a fix. A fix is rejected if
// more harmful losses remain.
const maxTried = 200

// fixer searches for changes that make losses survivable. It tests each change on
// a hypothetical cluster, by examining the losses again.
type fixer struct {
	s     *lossAnalysis
	short int // see shortages
	// Cached results of repair, search and try.
	repairOf map[string]*v1.Reason
	found    map[string]*v1.Reason
	tried    map[string]*lossAnalysis
}

func (s *lossAnalysis) fixer() *fixer {
	return &fixer{s: s, repairOf: map[string]*v1.Reason{}, found: map[string]*v1.Reason{}, tried: map[string]*lossAnalysis{}, short: -1}
}

// shortages returns the number of shortages without any change. Most clusters need no fix,
// so it is computed at the first call.
func (m *fixer) shortages() int {
	if m.short < 0 {
		m.short = 0
		if _, target, err := m.s.c.settled(m.s.c.Topology); err == nil {
			m.short = len(target.Shortages)
		}
	}
	return m.short
}

// fixes returns changes that make the losses of g survivable. The list begins with a missing DNS
// record or another repair, nodes and members that are down, and a store, where these apply. Then it has one change
// that protects all services or, if there is none, one change for each service that can be
// protected. No change of the nodes makes up for a lost store.
func (m *fixer) fixes(g *lossGroup) []*v1.Reason {
	if len(g.stores) > 0 {
		return g.stores.fixes(labelOf[g.kind])
	}
	broken := slices.Concat(g.atOnce, g.after)
	slices.Sort(broken)
	broken = slices.Compact(broken)
	if fix := m.refusedMailboxes(g); fix != nil {
		return []*v1.Reason{fix} // no further node would help
	}
	each := m.refusedSender(g)
	if len(each) == 0 {
		each = m.repairs(broken)
	}
	if down := m.down(g, broken); len(down) > 0 {
		each = append(each, reasons.New(reasons.FixStartNodes, "nodes", reasons.List(down)))
	}
	each = slices.Concat(each, m.silentMembers(g), storeFixes(g.gone))
	broken = slices.DeleteFunc(broken, m.needsRepairFirst)
	if len(broken) == 0 {
		return each
	}
	if all := m.search(g, broken); all != nil {
		return append(each, all)
	}
	for _, key := range broken {
		if one := m.search(g, []int{key}); one != nil && len(broken) > 1 && !slices.Contains(each, one) {
			each = append(each, one)
		}
	}
	return each
}

// refusedSender returns the fix for the first node that may not replace a lost service, because it may not send.
func (m *fixer) refusedSender(g *lossGroup) []*v1.Reason {
	senders := health.SendersOf(m.s.c.Topology, m.s.nodes)
	for i, n := range m.s.nodes {
		for _, key := range g.after {
			if fault := eligible.SendingBlocks(n, m.s.c.Floors[m.s.keys[key]].GetService(), senders); fault != nil && !slices.Contains(g.nodes, i) {
				return []*v1.Reason{reasons.Quote(fault.GetFix())}
			}
		}
	}
	return nil
}

// refusedMailboxes returns the fix for the first node that may not replace a lost service, because it
// would put mailboxes at risk. Without such a node, it returns nil.
func (m *fixer) refusedMailboxes(g *lossGroup) *v1.Reason {
	rule := eligible.MailboxRuleOf(m.s.c.Topology, m.s.nodes)
	for i, n := range m.s.nodes {
		for _, key := range g.after {
			if why := rule.Refusal(n, m.s.c.Floors[m.s.keys[key]].GetService()); why != nil && !slices.Contains(g.nodes, i) {
				_, fix := reasons.CutFix(why)
				return fix
			}
		}
	}
	return nil
}

// down returns the nodes that are down now, can run one of the services, and are not part
// of the loss.
func (m *fixer) down(g *lossGroup, keys []int) (ids []string) {
	for i, n := range m.s.nodes {
		if n.GetState() == v1.NodeState_NODE_STATE_DOWN && !slices.Contains(g.nodes, i) && slices.ContainsFunc(keys, func(key int) bool {
			return node.Claim(n, m.s.c.Floors[m.s.keys[key]].GetService()) != nil
		}) {
			ids = append(ids, n.GetId())
		}
	}
	return ids
}

// silentMembers returns the fix for users who stay offline because their fence would lack a quorum.
func (m *fixer) silentMembers(g *lossGroup) []*v1.Reason {
	silent := slice.Filter(votersOf(m.s.c.Members).voters, func(v *v1.Member) bool { return !Available(v.GetState()) })
	lacksQuorum := func(r *v1.Reason) bool {
		return slice.Find(r.GetDetails(), (*v1.Reason).GetCode, reasons.QuorumLost) != nil
	}
	if len(silent) == 0 || !slices.ContainsFunc(g.stranded, lacksQuorum) {
		return nil
	}
	return []*v1.Reason{reasons.New(reasons.FixRepairMembers, "members", reasons.List(slice.Map(silent, memberName)))}
}

// storeFixes returns the fixes for mailboxes that no node would serve. Those on a node's disk need a shared
// store. A shared store needs another node.
func storeFixes(gone []health.Group) (fixes []*v1.Reason) {
	services := map[string][]string{}
	for _, m := range gone {
		services[m.Store] = append(services[m.Store], m.Service)
	}
	for _, store := range slices.Sorted(maps.Keys(services)) {
		slices.Sort(services[store])
		fix := reasons.New(reasons.FixStorage, "services", reasons.List(slices.Compact(services[store])))
		if store != node.Local {
			fix.Args["store"] = store
		}
		fixes = append(fixes, fix)
	}
	return fixes
}

// search returns the smallest change that protects the floors in keys from every loss of
// the same kind as g. It returns nil if there is no such candidate.
func (m *fixer) search(g *lossGroup, keys []int) *v1.Reason {
	asked := fmt.Sprint(g.kind, keys)
	if found, known := m.found[asked]; known {
		return found
	}
	m.found[asked] = nil
	for _, c := range m.candidates(g, keys) {
		if after := m.try(c); after != nil && m.protects(after, g.kind, keys) {
			m.found[asked] = c.fix
			return c.fix
		}
	}
	return nil
}

// try returns the analysis of the cluster with a candidate applied. It returns nil if the
// candidate is not possible, or causes more shortages.
func (m *fixer) try(c candidate) *lossAnalysis {
	asked := reasons.Key(c.fix)
	if after, known := m.tried[asked]; known {
		return after
	}
	m.tried[asked] = nil
	top := proto.CloneOf(m.s.c.Topology)
	c.change(top)
	if !validWithoutPolicy(top) {
		return nil
	}
	as := *m.s.c
	as.Nodes = append(slices.Clone(as.Nodes), c.nodes...)
	settled, target, err := as.settled(as.Effective(top))
	if err != nil || len(target.Shortages) > m.shortages() {
		return nil
	}
	m.tried[asked] = settled.newLossAnalysis()
	return m.tried[asked]
}

// validWithoutPolicy reports whether a topology is valid, apart from its policy. No fix
// makes the policy invalid, but the durations in force may be shorter than Validate allows.
func validWithoutPolicy(top *v1.Topology) bool {
	checked := proto.CloneOf(top)
	checked.Policy = nil
	return topology.Validate(checked) == nil
}

// protects reports whether a change protects the floors in keys from every loss of one
// kind. The change must not put another service at risk; see fragile.
func (m *fixer) protects(after *lossAnalysis, of v1.LossKind, keys []int) bool {
	saved := slice.Map(keys, func(key int) string { return m.s.keys[key] })
	was := m.s.fragile(of)
	for key := range after.fragile(of) {
		if slices.Contains(saved, key) || !was[key] {
			return false
		}
	}
	tried := 0
	for _, g := range after.ofKind(of) {
		if after.harmless(g.nodes) {
			continue
		}
		if tried++; tried > maxTried {
			return false
		}
		_, broken := after.broken(after.outcome(g.nodes))
		if slices.ContainsFunc(broken, func(key int) bool { return slices.Contains(saved, after.keys[key]) }) {
			return false
		}
	}
	return true
}

// fragile returns the services that some loss of this type leaves without a ready
// node.
func (s *lossAnalysis) fragile(of v1.LossKind) map[string]bool {
	fragile := map[string]bool{}
	for _, g := range s.ofKind(of) {
		for key, ready := range s.atOnce(g.nodes) {
			if s.hasNoReadyNode(key, ready) {
				fragile[s.keys[key]] = true
			}
		}
	}
	return fragile
}
