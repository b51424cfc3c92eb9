package session

import (
	"iter"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm"
	"roster/internal/health"
	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/load"
	"roster/server/load/even"
)

// nodeFigures are the newest figures of a session.
type nodeFigures struct {
	all []*v1.Figure
	at  time.Time
	// change is the number that they have in the hub's list of changes, or 0.
	change uint64
}

// takeFigures moves the figures out of a heartbeat, so that nothing that writes to the log sees
// them. Only the session's receiver calls it.
func (h *Hub) takeFigures(l *sessionEntry, beat *v1.Heartbeat) {
	if beat.GetFigures() == nil {
		return
	}
	all := load.Accept(beat, l.figures.all)
	beat.Figures = nil
	h.mu.Lock()
	defer h.mu.Unlock()
	h.noteChange(l)
	l.figures = nodeFigures{all, time.Now(), h.changes.newest}
}

// changedFigures is like changedSessions, for figures. Their ages refer to now.
func (h *Hub) changedFigures(after uint64) (all []*peerv1.NodeFigures, now time.Time, newest uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now = time.Now()
	for _, node := range h.changes.after(after) {
		if l := h.sessions[node]; l != nil && l.figures.change > after {
			all = append(all, &peerv1.NodeFigures{Node: node, Figures: l.figures.all, AgeDuration: durationpb.New(now.Sub(l.figures.at))})
		}
	}
	return all, now, h.changes.newest
}

// figuresInMessage keeps a relay message far below the size that would break the relay.
const figuresInMessage = 500

// inParts splits the figures of many nodes into messages.
func inParts(all []*peerv1.NodeFigures) iter.Seq[[]*peerv1.NodeFigures] {
	return func(yield func([]*peerv1.NodeFigures) bool) {
		first, count := 0, 0
		for i, n := range all {
			if count += 1 + len(n.GetFigures()); count >= figuresInMessage || i == len(all)-1 {
				if !yield(all[first : i+1]) {
					return
				}
				first, count = i+1, 0
			}
		}
	}
}

type nodeService struct{ node, service string }

// scaled is what the leader last concluded from the figures.
type scaled struct {
	percents   map[nodeService]uint32
	orders     map[nodeService]*v1.SessionOrder
	missing    []*peerv1.MissingMetric
	capped     []*v1.Reason
	uneven     []*v1.UnevenSessions
	overloaded []*v1.Reason
	until      time.Time
}

// SetScaled stores what the leader concludes from the figures. It is valid as long as
// figures are. So without a leader, weights soon follow from capacity alone.
func (h *Hub) SetScaled(from *peerv1.GetScaledResponse) {
	next := &scaled{
		percents: make(map[nodeService]uint32), orders: make(map[nodeService]*v1.SessionOrder),
		missing: from.GetMissing(), capped: from.GetCapped(), uneven: from.GetUneven(), overloaded: from.GetOverloaded(),
		until: time.Now().Add(load.MaxAge(h.cfg.Heartbeat)),
	}
	for _, w := range from.GetWeights() {
		next.percents[nodeService{w.GetNode(), w.GetService()}] = w.GetPercent()
	}
	for _, s := range from.GetSteering() {
		at := nodeService{s.GetNode(), s.GetService()}
		next.percents[at], next.orders[at] = s.GetPercent(), s.GetOrder()
	}
	h.scaled.Store(next)
	h.cfg.Backends.Steer(from.GetSteering(), next.until)
}

func (h *Hub) scaledNow() scaled {
	if s := h.scaled.Load(); s != nil && time.Now().Before(s.until) {
		return *s
	}
	return scaled{}
}

// MissingMetrics returns the nodes that have lacked the metric of their pool for some time.
func (h *Hub) MissingMetrics() []*peerv1.MissingMetric { return h.scaledNow().missing }

// CappedFigures names the figures that do not count in full for their pool.
func (h *Hub) CappedFigures() []*v1.Reason { return h.scaledNow().capped }

// UnevenSessions returns the services whose nodes are far from their shares, as the leader last said.
func (h *Hub) UnevenSessions() []*v1.UnevenSessions { return h.scaledNow().uneven }

// OverloadedNodes names the nodes that stay far above the target of their pool, as the leader last said.
func (h *Hub) OverloadedNodes() []*v1.Reason { return h.scaledNow().overloaded }

// sessionOrders returns the orders for a node. The leader's decision is some seconds old, so it leaves out
// those that the newest state holds.
func (h *Hub) sessionOrders(all *common, n *v1.Node) (orders []*v1.SessionOrder) {
	for _, a := range n.GetAssignments() {
		order := h.scaledNow().orders[nodeService{n.GetId(), a.GetService()}]
		if order != nil && all.mayEvenOut()[health.GroupOf(n, a.GetService())] {
			orders = append(orders, order)
		}
	}
	return orders
}

// groupsWithoutHold returns the groups whose sessions may end in a state.
func groupsWithoutHold(state *fsm.State, now time.Time) map[health.Group]bool {
	free := make(map[health.Group]bool)
	for _, g := range even.Groups(state, nil, now) {
		free[g.Group] = g.Rebalances && g.Hold == nil
	}
	return free
}
