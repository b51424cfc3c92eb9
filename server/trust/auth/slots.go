package auth

import (
	"crypto/tls"
	"errors"
	"net"
	"runtime"
	"slices"
	"sync"
	"time"

	"roster/client/identity"
)

// handshakeSlots limits how many TLS handshakes use the CPU at the same time, across all
// servers of the process. When a member stops, thousands of agents connect to the other
// members at once. Goroutines have no priorities, so without this limit the handshakes
// would delay the heartbeats between members.
var handshakeSlots = slots{free: max(1, runtime.NumCPU()/2)}

// rank is the priority of a handshake: the lowest value gets a slot first. Users and
// members come before agents. Among agents, handshakes in progress come before new ones.
// Otherwise all handshakes would finish late, after the agents' timeout.
type rank int

const (
	notAgent rank = iota
	begunAgent
	newAgent
	ranks
)

// agentWaits is how long an agent's handshake may wait for its first slot. After two
// seconds the agent tries another member, so the handshake would only waste CPU time.
const agentWaits = 2 * time.Second

var errBusy = errors.New("too many agents connect at the same time")

// slots is a semaphore with priorities.
type slots struct {
	mu   sync.Mutex
	free int
	// waiting has a channel for each handshake that waits, oldest first.
	waiting [ranks][]chan struct{}
}

// acquire waits for a slot. It returns false if a new agent has waited too long.
func (s *slots) acquire(r rank) bool {
	s.mu.Lock()
	if s.free > 0 {
		s.free--
		s.mu.Unlock()
		return true
	}
	turn := make(chan struct{})
	s.waiting[r] = append(s.waiting[r], turn)
	s.mu.Unlock()
	var late <-chan time.Time
	if r == newAgent {
		late = time.After(agentWaits)
	}
	select {
	case <-turn:
		return true
	case <-late:
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.Index(s.waiting[r], turn)
	if i < 0 {
		return true // it got a slot at this moment
	}
	s.waiting[r] = slices.Delete(s.waiting[r], i, i+1)
	return false
}

// release gives the slot to a waiting handshake, or frees it. Within a rank, the newest
// handshake comes first, since callers that have waited longer may have given up.
func (s *slots) release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for r, waiting := range s.waiting {
		if last := len(waiting) - 1; last >= 0 {
			close(waiting[last])
			s.waiting[r] = waiting[:last]
			return
		}
	}
	s.free++
}

// slotConn is a connection during its TLS handshake. It takes a slot when the
// ClientHello arrives, and releases the slot whenever it waits for the peer. So a silent
// peer does not block other handshakes.
type slotConn struct {
	net.Conn
	rank  rank
	holds bool
}

// begin acquires the first slot, before the handshake does any cryptography.
func (c *slotConn) begin(hello *tls.ClientHelloInfo) error {
	if hello.ServerName == identity.AgentServerName {
		c.rank = newAgent
	}
	if !handshakeSlots.acquire(c.rank) {
		return errBusy
	}
	c.holds = true
	if c.rank == newAgent {
		c.rank = begunAgent
	}
	return nil
}

// end releases the slot after the handshake. Later reads need no slot.
func (c *slotConn) end() {
	if c.holds {
		c.holds = false
		handshakeSlots.release()
	}
}

// Read releases the slot while waiting for data, and then acquires a slot again.
func (c *slotConn) Read(p []byte) (int, error) {
	if c.holds {
		handshakeSlots.release()
		defer handshakeSlots.acquire(c.rank)
	}
	return c.Conn.Read(p)
}
