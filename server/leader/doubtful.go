package leader

import (
	"container/heap"
	"maps"
	"slices"
	"time"

	"roster/fsm"
	v1 "roster/proto/roster/v1"
)

// Almost all nodes are up and were heard a moment ago. A pass need not look at such a node until
// its record changes, its session ends, or its heartbeats stay away.

// deadlines is a heap of the nodes that are certainly up. The first is the next to become silent.
type deadlines []*nodeContact

func (d deadlines) Len() int           { return len(d) }
func (d deadlines) Less(i, j int) bool { return d[i].silentAt.Before(d[j].silentAt) }

func (d deadlines) Swap(i, j int) {
	d[i], d[j] = d[j], d[i]
	d[i].place, d[j].place = i, j
}

func (d *deadlines) Push(x any) {
	h := x.(*nodeContact)
	h.place, h.certain = len(*d), true
	*d = append(*d, h)
}

func (d *deadlines) Pop() any {
	h := (*d)[len(*d)-1]
	*d, h.certain = (*d)[:len(*d)-1], false
	return h
}

// doubt makes the next passes look at a node. The caller holds mu.
func (l *Liveness) doubt(h *nodeContact) {
	if h.certain {
		heap.Remove(&l.certain, h.place)
	}
	l.doubted[h.id] = true
}

// recheck follows news about a node's sessions. The caller holds mu.
func (l *Liveness) recheck(h *nodeContact) {
	v := h.agent(h.instance)
	if !h.certain || !v.recorded() {
		l.doubt(h)
		return
	}
	h.silentAt = v.at.Add(2 * l.heartbeat)
	heap.Fix(&l.certain, h.place)
}

// doubtful returns the nodes that are not up or were not heard recently, sorted by id. For all
// others, Transitions and Silent have no result, and HeardRecently is true. looked is how many
// records it has read.
func (l *Liveness) doubtful(state *fsm.State, now time.Time) (nodes []*v1.Node, looked int) {
	changed, _ := state.ChangedNodes(l.index) // only the loop uses l.index
	if l.index == 0 || state.Index() < l.index {
		changed = state.Nodes()
	}
	l.index = state.Index()
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.certain) > 0 && now.After(l.certain[0].silentAt) {
		l.doubt(l.certain[0])
	}
	for _, n := range changed {
		if h := l.node(n.GetId()); !h.certain || n.GetState() != v1.NodeState_NODE_STATE_UP || n.GetInstance() != h.instance {
			l.doubt(h)
		} else {
			l.notice(h, n, now)
			looked++
		}
	}
	for _, id := range slices.Sorted(maps.Keys(l.doubted)) {
		n, h := state.Node(id), l.node(id)
		switch looked++; {
		case n == nil:
			delete(l.doubted, id)
		case n.GetState() == v1.NodeState_NODE_STATE_UP && l.heardRecently(h.agent(n.GetInstance()), now):
			delete(l.doubted, id)
			l.notice(h, n, now)
			h.silentAt = h.agent(h.instance).at.Add(2 * l.heartbeat)
			heap.Push(&l.certain, h)
		default:
			nodes = append(nodes, n)
		}
	}
	return nodes, looked
}
