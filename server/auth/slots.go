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

// handshakeSlots bounds how many TLS handshakes compute at the same time, over all servers
// of the process. When a member stops, thousands of agents connect to the others at
// once. Without this bound, heartbeats between members would wait until most of those
// handshakes are done, since Go runs goroutines in turn.
var handshakeSlots = slots{free: max(1, runtime.NumCPU()/2)}

// rank is the order in which handshakes get a slot. Users and members never wait for
// agents that reconnect. An agent's handshake that has begun continues before others
// begin. Otherwise all of them would end late, and their agents would give up.
type rank int

const (
	notAgent rank = iota
	begunAgent
	newAgent
	ranks
)

// agentWaits is how long an agent's handshake may wait before it begins. Agents connect to
// another member after two seconds, and a handshake without its agent costs as much.
const agentWaits = 2 * time.Second

var errBusy = errors.New("too many agents connect at the same time")

// slots are places for handshakes that compute.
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

// release frees a slot, or passes it on. Of a rank, the newest handshake gets it, since the
// callers of old ones may have given up.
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

// slotConn is a connection during its handshake. It holds a slot from the moment when
// the caller's first message is read, but not while it waits for the peer. So a silent
// peer does not block others.
type slotConn struct {
	net.Conn
	rank  rank
	holds bool
}

// begin waits for the first slot. It is called before anything is computed.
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

// end frees the slot for good. After that, the connection behaves as usual.
func (c *slotConn) end() {
	if c.holds {
		c.holds = false
		handshakeSlots.release()
	}
}

// Read frees the slot while it waits.
func (c *slotConn) Read(p []byte) (int, error) {
	if c.holds {
		handshakeSlots.release()
		defer handshakeSlots.acquire(c.rank)
	}
	return c.Conn.Read(p)
}
