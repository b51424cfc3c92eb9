package client

import (
	"crypto/rand"
	"encoding/binary"
	"sync"
	"time"

	"github.com/google/uuid"
)

// TimeHeader is the response header that carries the cluster's time, in
// milliseconds since 1970.
const TimeHeader = "roster-time"

// ClusterHeader is the response header that carries the cluster's name.
const ClusterHeader = "roster-cluster"

// clusterClock estimates the cluster's time. It takes the newest time from a reply, and
// adds the time that has passed since then. Only the order of request ids depends on
// it.
type clusterClock struct {
	mu sync.Mutex
	// latest is the newest cluster time. It is zero before the first reply.
	latest time.Time
	// receivedAt is when that reply arrived, by this machine's monotonic clock.
	receivedAt time.Time
}

// observe stores the cluster time of a reply. It ignores a time older than the stored one,
// since replies of several members may arrive out of order.
func (c *clusterClock) observe(cluster, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.latest.IsZero() || cluster.After(c.latest) {
		c.latest, c.receivedAt = cluster, now
	}
}

func (c *clusterClock) now(now time.Time) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.latest.IsZero() {
		return now
	}
	return c.latest.Add(max(0, now.Sub(c.receivedAt)))
}

// idGenerator creates UUIDv7 ids (RFC 9562 §5.7), each greater than the one before. An id
// has 48 bits for the time in milliseconds, 12 bits for a counter (§6.2, method 1), and
// 62 random bits.
type idGenerator struct {
	mu      sync.Mutex
	millis  uint64
	counter uint16
}

func (m *idGenerator) next(now time.Time) string {
	var id uuid.UUID
	_, _ = rand.Read(id[:]) // crypto/rand never returns an error, but ends the program
	m.mu.Lock()
	ms := uint64(max(0, now.UnixMilli()))
	switch {
	case ms > m.millis:
		// The counter starts in the lower half of its range, so that later ids fit.
		m.millis, m.counter = ms, binary.BigEndian.Uint16(id[6:])&0x7ff
	case m.counter < 0xfff:
		m.counter++
	default:
		m.millis, m.counter = m.millis+1, 0
	}
	ms, counter := m.millis, m.counter
	m.mu.Unlock()
	binary.BigEndian.PutUint16(id[0:], uint16(ms>>32))
	binary.BigEndian.PutUint32(id[2:], uint32(ms))
	binary.BigEndian.PutUint16(id[6:], 0x7000|counter)
	id[8] = id[8]&0x3f | 0x80
	return id.String()
}
