package leader

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"roster/internal/slice"
	"roster/proto/reasons"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/load"
	"roster/server/moment"
)

// DefaultHeartbeat is how often agents report if the configuration sets nothing else.
const DefaultHeartbeat = 2 * time.Second

// Seen is an agent that has, or had, a session with a member.
type Seen struct {
	Node     string
	Instance string
	// Heard is when the agent's last message arrived.
	Heard time.Time
	// Unrecorded means that the node's record differs from what the agent reports, for
	// example after a time without a leader.
	Unrecorded bool
}

// Liveness is the leader's view of which agents are heard by any member. It is empty
// when a term begins, and members then report everything again. For nodes that no
// member hears at that time, see termHistory.
//
// It uses only the leader's own clock: times in records may come from an earlier leader
// whose clock was ahead.
type Liveness struct {
	heartbeat time.Duration
	relays    atomic.Uint64 // counter that gives each relay stream an id
	board     *load.Board

	mu      sync.Mutex
	began   time.Time
	checked bool
	nodes   map[string]*nodeContact
	termHistory
	// closed has, by node, what TakeClosedPorts has not returned yet. urgent has one element
	// after an addition.
	closed map[string]*peerv1.ClosedPorts
	urgent chan struct{}
	// Each node is in certain or in doubted, as far as the state with this index has it.
	certain deadlines
	doubted map[string]bool
	index   uint64
}

// nodeContact is what the leader knows about the agents of one node.
type nodeContact struct {
	id string
	// agents are the node's agents. There is almost always exactly one.
	agents []*agentContact
	// instance and since identify the record that was checked last. noticed is when the
	// leader first saw that record.
	instance string
	since    time.Time
	noticed  time.Time
	// past is the node's last ended session, as reported by the members.
	past Seen
	// refused is the last call of an agent that is too old.
	refused Seen
	// certain is true while the node is in Liveness.certain, at place. It is silent after silentAt.
	certain  bool
	place    int
	silentAt time.Time
}

// agentContact is what the leader knows about one agent.
type agentContact struct {
	instance string
	at       time.Time
	// sources are the sources (see Heard) that have a session with the agent now. The map
	// is empty if the session broke. Each value is the source's Seen.Unrecorded.
	sources map[string]bool
}

func (h *nodeContact) agent(instance string) *agentContact {
	return slice.Find(h.agents, func(v *agentContact) string { return v.instance }, instance)
}

func (h *nodeContact) drop(source string) {
	for _, v := range h.agents {
		delete(v.sources, source)
	}
}

// NewLiveness makes the view of a term that begins now.
func NewLiveness(heartbeat time.Duration, now time.Time) *Liveness {
	return &Liveness{
		heartbeat: heartbeat, board: load.NewBoard(heartbeat), began: now, nodes: map[string]*nodeContact{},
		closed: map[string]*peerv1.ClosedPorts{}, urgent: make(chan struct{}, 1), doubted: map[string]bool{},
	}
}

func (l *Liveness) node(id string) *nodeContact {
	h := l.nodes[id]
	if h == nil {
		h = &nodeContact{id: id}
		l.nodes[id] = h
	}
	return h
}

// Heard records that a source heard a node's agent. A source is either the leader itself
// or one relay stream from another member.
func (l *Liveness) Heard(source string, s Seen) {
	l.mu.Lock()
	defer l.mu.Unlock()
	h := l.node(s.Node)
	v := h.agent(s.Instance)
	if v == nil {
		v = &agentContact{instance: s.Instance, sources: map[string]bool{}}
		h.agents = append(h.agents, v)
	}
	v.at = moment.Later(v.at, s.Heard)
	h.drop(source) // a source has a session with only one agent of a node
	v.sources[source] = s.Unrecorded
	l.recheck(h)
}

// Ended records that a node's session with a source has ended. It does not affect the
// agent's sessions with other sources.
func (l *Liveness) Ended(source, node string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if h := l.nodes[node]; h != nil {
		h.drop(source)
		l.recheck(h)
	}
}

// endAll records that all sessions of a source have ended.
func (l *Liveness) endAll(source string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, h := range l.nodes {
		h.drop(source)
		l.recheck(h)
	}
}

// HeardRecently reports whether a node's agent was heard within two heartbeats and its
// report is in the node record. The second condition matters after an election: no
// reports are written without a leader, so the record of a connected agent may be old.
func (l *Liveness) HeardRecently(node, instance string, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	h := l.nodes[node]
	return h != nil && l.heardRecently(h.agent(instance), now)
}

// heardWithin reports whether the last message of a node's agent is at most d old.
func (l *Liveness) heardWithin(n *v1.Node, d time.Duration, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	v := l.node(n.GetId()).agent(n.GetInstance())
	return v != nil && now.Sub(v.at) <= d
}

func (l *Liveness) heardRecently(v *agentContact, now time.Time) bool {
	return v.recorded() && now.Sub(v.at) <= 2*l.heartbeat
}

// recorded reports whether an agent has a session, and its report is in its record. v may be nil.
func (v *agentContact) recorded() bool {
	if v == nil {
		return false
	}
	for _, unrecorded := range v.sources {
		if unrecorded {
			return false
		}
	}
	return len(v.sources) > 0
}

// Silent lists the nodes that no member has heard for two heartbeats. A broken session
// does not count as silence, since the agent may open another one in a moment. For
// nodes that were never heard in this term, see termHistory.
func (l *Liveness) Silent(nodes []*v1.Node, now time.Time) map[string]bool {
	return l.silentFor(nodes, 2*l.heartbeat, now)
}

// NearlyDown lists the nodes that are down within two heartbeats if they stay silent. down is
// as in Transitions. When a node is marked down, this includes all nodes that went silent
// together with it.
func (l *Liveness) NearlyDown(nodes []*v1.Node, down time.Duration, now time.Time) map[string]bool {
	return l.silentFor(nodes, max(down-2*l.heartbeat, 2*l.heartbeat), now)
}

func (l *Liveness) silentFor(nodes []*v1.Node, d time.Duration, now time.Time) map[string]bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	silent := map[string]bool{}
	for _, n := range nodes {
		at := l.lastHeard(l.node(n.GetId()), n.GetInstance(), now)
		if now.Sub(at) > d {
			silent[n.GetId()] = true
		}
	}
	return silent
}

// Listened reports whether the term has lasted long enough to hear every running agent.
// Until then, Silent may miss dead nodes.
func (l *Liveness) Listened(now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return now.Sub(l.began) > 2*l.heartbeat
}

// ExcludePause excludes a time in which the leader's process was paused. The leader could
// not hear any agent then, so this silence must not count against the nodes.
func (l *Liveness) ExcludePause(d time.Duration, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	shift := func(t time.Time) time.Time { return moment.Earlier(t.Add(d), now) }
	l.began, l.listening = shift(l.began), shift(l.listening)
	for _, h := range l.nodes {
		h.noticed, h.past.Heard = shift(h.noticed), shift(h.past.Heard)
		if !h.refused.Heard.IsZero() {
			h.refused.Heard = shift(h.refused.Heard)
		}
		for _, v := range h.agents {
			v.at = shift(v.at)
		}
	}
}

// Transitions returns a state change for each node whose recorded state is out of date. down
// is the silence after which a node is down. It is raised to three heartbeats if lower.
func (l *Liveness) Transitions(nodes []*v1.Node, down time.Duration, now time.Time) []*storev1.NodeStateChange {
	down = max(down, 3*l.heartbeat)
	l.mu.Lock()
	defer l.mu.Unlock()
	var changes []*storev1.NodeStateChange
	for _, n := range nodes {
		state, reason := l.stateOf(n, down, now)
		staysAway := reason.GetCode() == reasons.HeartbeatsMissed && !n.GetMissedHeartbeats() // its session may have broken first
		if state != n.GetState() || staysAway {
			changes = append(changes, &storev1.NodeStateChange{Id: n.GetId(), Instance: n.GetInstance(), State: state, Reason: reason})
		}
	}
	l.checked = true
	return changes
}

// notice stores when the leader first saw a node's current instance and state. For a node
// that is up, silence counts from that time at the earliest. The node may have just
// registered through a member that has not relayed the session yet.
func (l *Liveness) notice(h *nodeContact, n *v1.Node, now time.Time) {
	since := n.GetStateChangeTime().AsTime()
	if h.instance == n.GetInstance() && h.since.Equal(since) {
		return
	}
	h.instance, h.since, h.noticed = n.GetInstance(), since, now
	if !l.checked {
		h.noticed = l.began
	}
	// The node may have a new agent now. Forget other agents that no member hears.
	h.agents = slices.DeleteFunc(h.agents, func(v *agentContact) bool { return v.instance != h.instance && len(v.sources) == 0 })
}

func (l *Liveness) stateOf(n *v1.Node, down time.Duration, now time.Time) (v1.NodeState, *v1.Reason) {
	h := l.node(n.GetId())
	l.notice(h, n, now)
	// A new agent has registered the node, and the leader may not have heard of its session yet.
	isUpgraded := n.GetState() == v1.NodeState_NODE_STATE_UP && h.noticed.After(h.refused.Heard) && h.noticed.After(l.began)
	if h.isRefused(n.GetInstance(), now) && !isUpgraded {
		return v1.NodeState_NODE_STATE_SUSPECT, reasons.New(reasons.AgentRefused, "nodes", n.GetId())
	}
	at, heard, broken := l.lastHeard(h, n.GetInstance(), now), false, false
	was := n.GetState()
	if v := h.agent(n.GetInstance()); v != nil {
		// A member may still have the session of a dead host. Only a message in this term shows that it is back.
		heard = was == v1.NodeState_NODE_STATE_UP || !v.at.Before(l.began)
		broken = len(v.sources) == 0
	}
	if was == v1.NodeState_NODE_STATE_DOWN && (!heard || broken || now.Sub(at) > 2*l.heartbeat) {
		return was, nil
	}
	if was == v1.NodeState_NODE_STATE_UP && h.noticed.After(at) {
		at, broken = h.noticed, false
	}
	silent := now.Sub(at)
	switch {
	case silent >= down:
		return v1.NodeState_NODE_STATE_DOWN, reasons.New(reasons.NotHeardFor, "duration", reasons.Duration(silent.Round(time.Millisecond)))
	case silent > 2*l.heartbeat:
		return v1.NodeState_NODE_STATE_SUSPECT, reasons.New(reasons.HeartbeatsMissed, "duration", reasons.Duration(silent.Round(time.Millisecond)))
	case broken:
		return v1.NodeState_NODE_STATE_SUSPECT, reasons.New(reasons.SessionBroke)
	case !heard:
		return was, nil
	default:
		return v1.NodeState_NODE_STATE_UP, reasons.New(reasons.AgentConnected)
	}
}

// lastHeard returns the time from which an agent's silence is measured. See termHistory.
func (l *Liveness) lastHeard(h *nodeContact, instance string, now time.Time) time.Time {
	at := l.began
	if l.awaited != nil && len(l.awaited) == 0 && now.Sub(l.began) > l.heartbeat && l.listening.Before(at) {
		at = moment.Later(l.listening, h.past.Heard)
	}
	if v := h.agent(instance); v != nil && v.at.After(at) {
		at = v.at
	}
	return moment.Later(at, h.lastCalled(instance, now))
}
