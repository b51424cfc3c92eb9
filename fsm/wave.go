package fsm

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/effect"
	"roster/fsm/floor"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// wave is a MoveAssignments command while it is being checked.
type wave struct {
	draft *draft
	parts []*storev1.PartRefusal
	moves []*v1.Move
	// nodes has the records of the named nodes before the wave, or nil for an unknown id.
	nodes map[string]*v1.Node
	// loses says that one of the moves makes a ready service unready.
	loses bool
	// belowFloor says that the wave may break floors.
	belowFloor bool
	// uncertainCounts has the services whose number of ready nodes is uncertain. Each maps to
	// a ready node that is unconfirmed, or has changed since the leader planned the wave. The
	// wave must not stop these services on other nodes.
	uncertainCounts map[string]string
}

// moveAssignments applies a wave of moves from the leader. It refuses the whole
// wave if the topology has changed. It refuses the moves of a node that has
// changed since the leader planned the wave. It refuses single moves that are
// impossible or would break a floor.
func (d *draft) moveAssignments(c *storev1.MoveAssignments) *storev1.Result {
	if c.GetTopologyRevision() != d.revision() {
		return refused(codeAborted, reasons.StaleRevision, "revision", reasons.Number(d.revision()), "expected", reasons.Number(c.GetTopologyRevision()))
	}
	if n := max(len(c.GetNodes()), len(c.GetCounted())); n > maxNodesInWave {
		return invalid(fmt.Errorf("%d nodes in one wave; at most %d", n, maxNodesInWave))
	}
	if refusal := d.admitWave(c); refusal != nil {
		return refusal
	}
	result := &storev1.Result{}
	if c.GetWithParts() && d.setPartFloors(floor.PartsUnder(d.effective, c.GetParts())) {
		result.Changed = true
		d.settleFloors()
	}
	w := &wave{draft: d, belowFloor: c.GetAllowBelowFloor(), uncertainCounts: d.uncertainCounts(c.GetCounted())}
	w.nodes = make(map[string]*v1.Node, len(c.GetNodes()))
	for _, part := range c.GetNodes() {
		id := part.GetBasis().GetNode()
		if _, named := w.nodes[id]; named {
			w.refuse(id, "", reasons.New(reasons.NamedTwice, "node", clip(id)))
			continue
		}
		w.admit(part)
	}
	w.keepFloors()
	result.Parts = w.parts
	var rebalanced []string
	for len(w.moves) > 0 {
		id := w.moves[0].GetNode()
		end := slices.IndexFunc(w.moves, func(m *v1.Move) bool { return m.GetNode() != id })
		if end < 0 {
			end = len(w.moves)
		}
		if d.moveNode(w.nodes[id], w.moves[:end]) {
			result.Changed = true
			if slices.ContainsFunc(w.moves[:end], func(m *v1.Move) bool { return m.GetCause() == v1.Cause_CAUSE_REBALANCE }) {
				rebalanced = append(rebalanced, id)
			}
		}
		w.moves = w.moves[end:]
	}
	d.joinCanary(rebalanced)
	if result.GetChanged() {
		d.forgetDecisions()
	}
	return result
}

func (w *wave) refuse(node, service string, why *v1.Reason) {
	w.parts = append(w.parts, &storev1.PartRefusal{Node: clip(node), Service: clip(service), Message: why})
}

// uncertainCounts computes wave.uncertainCounts. counted has the nodes as the leader saw
// them when it planned the wave.
func (d *draft) uncertainCounts(counted []*storev1.NodeBasis) map[string]string {
	uncertain := map[string]string{}
	for _, b := range counted {
		// A removed node is no longer counted.
		if n := d.nodes.get(b.GetNode()); n != nil && !matchesBasis(n, b) {
			addUncertainCounts(n, uncertain)
		}
	}
	if d.unconfirmed > 0 {
		for _, n := range d.nodes.list() {
			if n.GetUnconfirmed() {
				addUncertainCounts(n, uncertain)
			}
		}
	}
	return uncertain
}

func addUncertainCounts(n *v1.Node, uncertain map[string]string) {
	for _, a := range n.GetAssignments() {
		if node.CountsForFloor(n, a.GetService()) {
			uncertain[a.GetService()] = n.GetId()
		}
	}
}

func matchesBasis(n *v1.Node, b *storev1.NodeBasis) bool {
	return n.GetGeneration() == b.GetGeneration() && n.GetState() == b.GetState()
}

// admit accepts the possible moves of one node, and refuses the others.
func (w *wave) admit(part *storev1.NodeMoves) {
	id := part.GetBasis().GetNode()
	n := w.draft.nodes.get(id)
	if w.nodes[id] = n; n == nil {
		w.refuse(id, "", reasons.New(reasons.NoNode, "node", clip(id)))
		return
	}
	if !matchesBasis(n, part.GetBasis()) {
		w.refuse(id, "", reasons.New(reasons.SeenDifferently, "node", id))
		return
	}
	named := map[string]bool{}
	for _, m := range part.GetMoves() {
		why := w.draft.forbidden(n, m)
		if why == nil {
			why = w.draft.impossible(n, m)
		}
		if why == nil && w.belowFloor && m.GetCause() == v1.Cause_CAUSE_REPAIR {
			why = reasons.New(reasons.RepairKeepsFloors)
		}
		if named[m.GetService()] {
			why = reasons.New(reasons.NamedTwice, "node", id, "service", m.GetService())
		}
		if why != nil {
			w.refuse(id, m.GetService(), why)
			continue
		}
		named[m.GetService()] = true
		if service, risky := w.uncertainLoss(n, m); risky {
			unconfirmed := w.draft.nodes.get(w.uncertainCounts[service]).GetUnconfirmed()
			w.refuse(id, m.GetService(), reasons.New(reasons.CountUncertain, "service", service, "on", w.uncertainCounts[service], "unconfirmed", reasons.Flag(unconfirmed)))
			continue
		}
		w.accept(n, m)
	}
}

// accept adds a move to the wave. The moves of a large wave are mostly alike, so they share their values.
// That saves memory, and time whenever a member encodes a set.
func (w *wave) accept(n *v1.Node, m *v1.Move) {
	next := &v1.Move{Node: n.GetId(), Action: m.GetAction(), Cause: m.GetCause(), StandIn: m.GetStandIn()}
	if last := len(w.moves) - 1; last >= 0 && sameTexts(w.moves[last], m) {
		next.Service, next.Pool, next.Reason = w.moves[last].GetService(), w.moves[last].GetPool(), w.moves[last].GetReason()
	} else {
		next.Service, next.Pool, next.Reason = interned(m.GetService()), interned(m.GetPool()), boundReason(m.GetReason())
	}
	w.moves = append(w.moves, next)
	w.loses = w.loses || len(effect.Losses(n, m.GetService(), m.GetAction())) > 0
}

func sameTexts(a, b *v1.Move) bool {
	return a.GetService() == b.GetService() && a.GetPool() == b.GetPool() && proto.Equal(a.GetReason(), b.GetReason())
}

// uncertainLoss returns a service that a move would take away although its number of
// ready nodes is uncertain.
func (w *wave) uncertainLoss(n *v1.Node, m *v1.Move) (service string, risky bool) {
	if len(w.uncertainCounts) == 0 {
		return "", false
	}
	for _, service := range append(effect.Restarts(n, m.GetService(), m.GetAction()), m.GetService()) {
		if service == m.GetService() && m.GetAction() != v1.Action_ACTION_DRAIN && m.GetAction() != v1.Action_ACTION_STOP {
			continue
		}
		if w.uncertainCounts[service] != "" && w.uncertainCounts[service] != n.GetId() && node.CountsForFloor(n, service) {
			return service, true
		}
	}
	return "", false
}

// admitWave returns a refusal for the whole wave, or nil. The wave's floors must be in the
// topology. A wave that may break floors needs consent and may have only one node.
func (d *draft) admitWave(c *storev1.MoveAssignments) *storev1.Result {
	if err := d.checkParts(c.GetParts()); c.GetWithParts() && err != nil {
		return invalid(err)
	}
	switch {
	case c.GetWithTopology() && d.topology.GetIndex() != d.index-1:
		// Another topology has got the number of the revision.
		return refused(codeAborted, reasons.ChangedWhilePlanning)
	case !c.GetAllowBelowFloor():
		return nil
	case !d.order.GetOpen() || !d.order.GetAllowBelowFloor():
		return refused(codeFailedPrecondition, reasons.NeedsAllowBelowFloor, "revision", reasons.Number(d.revision()))
	case len(c.GetNodes()) > 1:
		return invalid(fmt.Errorf("a wave that may break floors names %d nodes; at most 1", len(c.GetNodes())))
	}
	return nil
}

// keepFloors refuses the moves that would bring a service below a floor, over
// all nodes or over a part of them. It lets all moves through if the operator
// allowed broken floors and the leader found no other way. Such a wave has only
// one node.
func (w *wave) keepFloors() {
	if w.belowFloor || !w.loses {
		return
	}
	type at struct{ node, service string }
	broken := map[at]bool{}
	for _, r := range w.draft.breakingFloors(w.moves) {
		broken[at{r.Node, r.Service}] = true
		w.refuse(r.Node, r.Service, r.Reason)
	}
	w.moves = slices.DeleteFunc(w.moves, func(m *v1.Move) bool { return broken[at{m.GetNode(), m.GetService()}] })
}
