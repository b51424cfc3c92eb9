// Package portwatch finds the services that ended together with their agent. A member knows at
// once that an agent's connection was closed, but the daemons usually run on. So it tests their
// ports a second later. A refusal counts only if the same port accepted this member before.
//
// The package owns the connections that a member makes to mail nodes, and their limits. It
// changes no state: the leader decides what follows. Begin reading at Watcher.Heard. A Watcher
// is safe for concurrent use.
package portwatch

import (
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/peer"

	"roster/fsm"
	"roster/fsm/schema"
	"roster/internal/node"
	"roster/proto/pause"
	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/channel"
)

const (
	// returnWithin is how long an agent may take to come back before its ports are tested.
	returnWithin = time.Second
	// period is how often a port is tried while its agent is connected. Each connection leaves
	// lines in the daemon's log, which tools like fail2ban count.
	period = time.Hour
	// mostTests is how many further connections a port accepts from this member in a period.
	mostTests = 3
	// mostPorts is how many services of a node are tried in a period.
	mostPorts = 16
	// workers is how many nodes are tried at a time, and how many are tested. backlog more may wait.
	workers = 8
	backlog = 256
	// tryPause limits each worker's connections while agents are connected.
	tryPause = 50 * time.Millisecond
	// firstSchema is the first schema that can store the result.
	firstSchema = schema.Second
)

// Watcher watches the ports of the nodes whose agents are connected to one member.
type Watcher struct {
	state func() *fsm.State
	knock func(context.Context, netip.AddrPort) answer
	// tries and tests have the work that waits. Work that does not fit is dropped: a try is
	// repeated at the next heartbeat, and without a test the node is down after down_after.
	tries, tests chan func(context.Context)
	closed       chan *peerv1.ClosedPorts

	mu    sync.Mutex
	nodes map[string]*nodePorts
}

// nodePorts is what a member knows of a node's ports in one period.
type nodePorts struct {
	since time.Time
	// index is the index of the node's record when all its ready services had been tried.
	index uint64
	ports map[string]*port // by service
}

// port is the port of a service that was tried.
type port struct {
	claim *v1.ServiceClaim
	// at is valid if the port accepted the member.
	at    netip.AddrPort
	tests int
}

// New returns a watcher that reads the nodes from state. It starts nothing. dial replaces TCP,
// unless it is nil.
func New(state func() *fsm.State, dial func(context.Context, string) (net.Conn, error)) *Watcher {
	w := &Watcher{
		state: state, knock: knock, nodes: map[string]*nodePorts{}, closed: make(chan *peerv1.ClosedPorts, backlog),
		tries: make(chan func(context.Context), backlog), tests: make(chan func(context.Context), backlog),
	}
	if dial != nil {
		w.knock = knockWith(dial)
	}
	return w
}

// Run makes the connections until ctx ends.
func (w *Watcher) Run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	for _, queue := range slices.Repeat([]chan func(context.Context){w.tries, w.tests}, workers) {
		running.Go(func() {
			for work := range channel.Values(ctx, queue) {
				work(ctx)
			}
		})
	}
	for pause.For(ctx, period) {
		w.mu.Lock()
		maps.DeleteFunc(w.nodes, func(_ string, n *nodePorts) bool { return time.Since(n.since) > 2*period })
		w.mu.Unlock()
	}
	return nil
}

// Heard tries the port of each ready service of a node, unless it was tried in this period.
// session is the context of the agent's stream.
func (w *Watcher) Heard(session context.Context, id string) {
	state := w.state()
	now := state.Node(id)
	if connOf(session) == nil || state.Cluster().GetSchema() < firstSchema {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	n := w.nodes[id]
	if n == nil || time.Since(n.since) > period {
		n = &nodePorts{since: time.Now(), ports: map[string]*port{}}
		w.nodes[id] = n
	}
	if n.index == now.GetIndex() {
		return
	}
	for _, claim := range now.GetClaims().GetServices() {
		if n.ports[claim.GetName()] != nil || len(n.ports) >= mostPorts || len(claim.GetEndpoints()) == 0 || !node.CountsForFloor(now, claim.GetName()) {
			continue
		}
		p := &port{claim: claim}
		select {
		case w.tries <- func(ctx context.Context) { w.try(ctx, p, agentOf(session)) }:
			n.ports[claim.GetName()] = p
		default:
			return
		}
	}
	n.index = now.GetIndex()
}

func agentOf(session context.Context) netip.Addr {
	p, _ := peer.FromContext(session)
	at, _ := netip.ParseAddrPort(p.Addr.String()) // an invalid address has no port of its own
	return at.Addr().Unmap()
}

func (w *Watcher) try(ctx context.Context, p *port, agent netip.Addr) {
	at, own := ownPort(ctx, p.claim.GetEndpoints(), agent)
	if own && w.knock(ctx, at) == accepts {
		w.mu.Lock()
		p.at = at
		w.mu.Unlock()
	}
	pause.For(ctx, tryPause)
}

// Ended tests a node's ports after returnWithin, if the agent's host has closed the connection
// by then, and the agent is not back. back reports whether it has a new session.
func (w *Watcher) Ended(session context.Context, id string, back func() bool) {
	before, connection := w.state().Node(id), connOf(session)
	if connection == nil {
		return
	}
	time.AfterFunc(returnWithin, func() {
		if !connection.hungUp.Load() || back() {
			return
		}
		channel.Offer(w.tests, func(ctx context.Context) { w.test(ctx, before) })
	})
}

// test tests the ports of a node. before is its record when the session ended.
func (w *Watcher) test(ctx context.Context, before *v1.Node) {
	now := w.state().Node(before.GetId())
	if now.GetProcess() != before.GetProcess() {
		return // a new agent has registered through another member
	}
	found := &peerv1.ClosedPorts{Node: now.GetId(), Instance: before.GetInstance(), Process: before.GetProcess()}
	for _, claim := range now.GetClaims().GetServices() {
		if node.CountsForFloor(now, claim.GetName()) && w.refusesNow(ctx, now.GetId(), claim) {
			found.Services = append(found.Services, claim.GetName())
		}
	}
	if len(found.Services) > 0 {
		channel.Offer(w.closed, found)
	}
}

// refusesNow reports whether a service's port accepted this member before, and refuses it now.
func (w *Watcher) refusesNow(ctx context.Context, id string, claim *v1.ServiceClaim) bool {
	w.mu.Lock()
	var p *port
	if n := w.nodes[id]; n != nil {
		p = n.ports[claim.GetName()]
	}
	if p == nil || !p.at.IsValid() || p.tests >= mostTests || !slices.EqualFunc(p.claim.GetEndpoints(), claim.GetEndpoints(), sameAddress) {
		w.mu.Unlock()
		return false
	}
	at := p.at
	w.mu.Unlock()
	got := w.knock(ctx, at)
	if got != refuses {
		w.mu.Lock()
		p.tests++
		w.mu.Unlock()
	}
	return got == refuses
}

func sameAddress(a, b *v1.Endpoint) bool {
	return a.GetHost() == b.GetHost() && a.GetPort() == b.GetPort()
}

// Closed returns the channel that gets the services whose ports refuse.
func (w *Watcher) Closed() <-chan *peerv1.ClosedPorts { return w.closed }
