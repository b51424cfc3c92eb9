package session

import (
	"cmp"
	"container/list"
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader"
	"roster/server/traffic/backends"
	"roster/server/trust/accept"
)

// Proposer sends a command to the leader, which may be another member.
type Proposer interface {
	Propose(ctx context.Context, caller, requestID string, command *storev1.Command) (*storev1.Result, error)
}

// Config is the configuration of a Hub.
type Config struct {
	Machine  *fsm.Machine
	Proposer Proposer
	// HasLeader reports whether the member is in contact with a leader now.
	HasLeader func() bool
	// Fresh waits until Machine has applied all writes acknowledged before the call. It
	// returns an error if it cannot confirm this, for example without a leader.
	Fresh func(ctx context.Context) error
	// Heartbeat is how often agents report. Default 2 s.
	Heartbeat time.Duration
	// WriteTimeout ends a session whose agent does not read. Default 10 s.
	WriteTimeout time.Duration
	Logger       *slog.Logger
	// Backends has the rule of who gets clients. Nil: a source of its own.
	Backends *backends.Source
	// Ports may be nil.
	Ports PortWatcher
	// Clock is the member's wall clock, for comparisons with stored times. Nil: time.Now.
	Clock func() time.Time
}

// Validate reports every fault at once.
func (c Config) Validate() error {
	var faults []error
	if c.Machine == nil || c.Proposer == nil || c.HasLeader == nil || c.Fresh == nil {
		faults = append(faults, errors.New("session: Machine, Proposer, HasLeader and Fresh are needed"))
	}
	if c.Heartbeat < 0 || c.WriteTimeout < 0 {
		faults = append(faults, errors.New("session: Heartbeat and WriteTimeout must not be negative"))
	}
	return errors.Join(faults...)
}

// Hub holds the sessions of one member.
type Hub struct {
	v1.UnimplementedAgentServiceServer
	cfg        Config
	handshakes *rateLimiter
	// writes limits the log entries per node, so reconnecting does not reset the limit.
	writes *rateLimiter
	// registering is a semaphore that limits concurrent registrations. Each waiting
	// registration wakes up on every state change, and a thousand of them would delay the
	// member's own heartbeats.
	registering chan struct{}
	// refusalLog limits how often recordSecondAgent writes to the Raft log for one node.
	refusalLog accept.LogLimiter
	refused    refusedAgents
	sets       setRate
	spare      spareGoroutines
	common     atomic.Pointer[common]
	moves      atomic.Pointer[queueMoves]
	scaled     atomic.Pointer[scaled]

	mu       sync.Mutex
	sessions map[string]*sessionEntry // by node
	// refusing has the sessions whose agents were told to refuse clients.
	refusing map[*sessionEntry]bool
	// oldAgents has the last call of each agent that was refused as too old, by node.
	oldAgents map[string]leader.Seen
	history   sessionHistory
	changes   changeList
	// stopFollowing ends follow, which runs while there are sessions.
	stopFollowing context.CancelFunc
}

// sessionEntry is one agent's session, as the hub stores it.
type sessionEntry struct {
	end context.CancelCauseFunc
	// wake makes the session send what has changed. It does not block.
	wake func()

	// The hub's mutex protects the fields below.
	node, instance string
	heard          time.Time
	// beat is the newest heartbeat. recorded is the newest heartbeat that needs no further
	// write, and index is the index of the node record that it was compared with.
	beat, recorded *v1.Heartbeat
	index          uint64
	figures        nodeFigures
}

// New makes a Hub without sessions.
func New(cfg Config) (*Hub, error) {
	cfg.Heartbeat = cmp.Or(cfg.Heartbeat, DefaultHeartbeat)
	cfg.WriteTimeout = cmp.Or(cfg.WriteTimeout, 10*time.Second)
	if cfg.Clock == nil {
		cfg.Clock = time.Now
	}
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	cfg.Backends = cmp.Or(cfg.Backends, new(backends.Source))
	if cfg.Ports == nil {
		cfg.Ports = noPorts{}
	}
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	now := time.Now()
	return &Hub{
		cfg:         cfg,
		handshakes:  newRateLimiter(time.Second/handshakesPerSecond, handshakeBurst),
		writes:      newRateLimiter(cfg.Heartbeat/4, writeBurst),
		registering: make(chan struct{}, 16),
		spare:       make(spareGoroutines),
		sessions:    map[string]*sessionEntry{},
		refusing:    map[*sessionEntry]bool{},
		oldAgents:   map[string]leader.Seen{},
		history:     sessionHistory{past: map[string]leader.Seen{}, since: now, lastCall: now},
		changes:     changeList{byNode: map[string]*list.Element{}},
	}, nil
}

// DefaultHeartbeat is how often agents report if the configuration sets nothing else.
const DefaultHeartbeat = leader.DefaultHeartbeat

// Heartbeat is how often agents report.
func (h *Hub) Heartbeat() time.Duration { return h.cfg.Heartbeat }

// open adds the session of an agent that was accepted, and ends the node's previous
// session.
func (h *Hub) open(node, instance string, l *sessionEntry) {
	h.mu.Lock()
	defer h.mu.Unlock()
	l.node, l.instance, l.heard = node, instance, time.Now()
	if len(h.sessions) == 0 {
		var ctx context.Context
		ctx, h.stopFollowing = context.WithCancel(context.Background())
		go h.follow(ctx, h.cfg.Machine.State())
	}
	switch old := h.sessions[node]; {
	case old == nil:
	case old.instance == instance:
		old.end(errReplaced)
	default:
		old.end(nodeTakenError(node, instance))
	}
	h.sessions[node] = l
	h.changes.note(node)
	delete(h.history.past, node)
	delete(h.oldAgents, node)
}

func (h *Hub) close(node string, l *sessionEntry) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.refusing, l)
	if h.sessions[node] == l {
		delete(h.sessions, node)
		h.history.past[node] = leader.Seen{Node: node, Instance: l.instance, Heard: l.heard}
		if h.changes.note(node); len(h.sessions) == 0 {
			h.stopFollowing()
		}
	}
}

// noteChange tells the relay that a session has changed. The caller holds mu.
func (h *Hub) noteChange(l *sessionEntry) {
	if l.node != "" {
		h.changes.note(l.node)
	}
}

func (h *Hub) touch(l *sessionEntry, beat *v1.Heartbeat) {
	h.mu.Lock()
	defer h.mu.Unlock()
	l.heard, l.beat = time.Now(), beat
	h.noteChange(l)
}

// lastHeard returns when the session's agent last sent a message.
func (h *Hub) lastHeard(l *sessionEntry) time.Time {
	h.mu.Lock()
	defer h.mu.Unlock()
	return l.heard
}

// markRecorded notes that beat needs no further write. The note is valid only while the
// node record has the given index, since a lagging member may have seen an old record.
func (h *Hub) markRecorded(l *sessionEntry, beat *v1.Heartbeat, index uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	l.recorded, l.index = beat, index
	h.noteChange(l)
}

// Sessions lists the agents that have a session with this member now.
func (h *Hub) Sessions() []leader.Seen {
	seen, _, _ := h.changedSessions(0)
	return seen
}

// changedSessions returns the sessions that have changed, and the nodes whose sessions have ended,
// after an earlier call. after is the last result of that call, or 0 for all.
func (h *Hub) changedSessions(after uint64) (seen []leader.Seen, ended []string, newest uint64) {
	h.mu.Lock()
	nodes, newest := h.changes.after(after), h.changes.newest
	entries := make([]sessionEntry, 0, len(nodes))
	for _, node := range nodes {
		if l := h.sessions[node]; l != nil {
			entries = append(entries, *l)
		} else {
			ended = append(ended, node)
		}
	}
	h.mu.Unlock()
	state := h.cfg.Machine.State()
	seen = make([]leader.Seen, len(entries))
	for i, l := range entries {
		record := state.Node(l.node)
		known := l.beat != nil && (l.beat == l.recorded && record.GetIndex() == l.index || differenceOf(record, l.beat) != diffState)
		seen[i] = leader.Seen{Node: l.node, Instance: l.instance, Heard: l.heard, Unrecorded: !known}
	}
	return seen, ended, newest
}

// waitApplied waits until this member's own state has applied an entry.
func (h *Hub) waitApplied(ctx context.Context, index uint64) error {
	for state := range h.cfg.Machine.States(ctx) {
		if state.Index() >= index {
			return nil
		}
	}
	return context.Cause(ctx)
}
