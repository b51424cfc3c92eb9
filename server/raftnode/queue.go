package raftnode

import (
	"math"
	"sync"
	"sync/atomic"

	"google.golang.org/protobuf/proto"

	storev1 "roster/proto/roster/store/v1"
	"roster/server/channel"
)

// call is one Propose that waits for its results.
type call struct {
	envelopes []*storev1.Envelope
	size      int
	// leadership is the leadership during which Propose was called. If it ends, the call
	// fails, even if this member is elected again.
	leadership *leadership
	// claimed is set by queue.take or by giveUp, whichever runs first.
	claimed atomic.Bool
	// answer receives exactly one outcome, unless the caller gave up first.
	answer chan outcome
}

type outcome struct {
	results []*storev1.Result
	err     error
}

func newCall(r *leadership, envelopes []*storev1.Envelope) *call {
	size := 0
	for _, envelope := range envelopes {
		size += proto.Size(envelope)
	}
	return &call{envelopes: envelopes, size: size, leadership: r, answer: make(chan outcome, 1)}
}

// giveUp cancels a call. It returns false if queue.take has already taken the call.
func (c *call) giveUp() bool { return c.claimed.CompareAndSwap(false, true) }

func (c *call) fail(err error) { c.answer <- outcome{err: err} }

// queue holds calls, in order, until they are put into an entry.
type queue struct {
	mu      sync.Mutex
	waiting []*call
	closed  bool
	// wake tells commitLoop that the queue may have calls. A buffer of one is enough.
	wake chan struct{}
}

func newQueue() *queue { return &queue{wake: make(chan struct{}, 1)} }

// put adds a call. It returns false if the queue is closed.
func (q *queue) put(c *call) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return false
	}
	q.waiting = append(q.waiting, c)
	channel.Offer(q.wake, struct{}{})
	return true
}

// take removes and returns the next calls that together fit the limits on envelopes and
// size. It never splits a call. A call that exceeds the limits is returned alone.
func (q *queue) take(envelopes, size int) []*call {
	q.mu.Lock()
	defer q.mu.Unlock()
	var taken []*call
	for len(q.waiting) > 0 {
		c := q.waiting[0]
		if len(taken) > 0 && (len(c.envelopes) > envelopes || c.size > size) {
			break
		}
		q.waiting[0], q.waiting = nil, q.waiting[1:]
		if !c.claimed.CompareAndSwap(false, true) {
			continue // its caller gave up
		}
		envelopes -= len(c.envelopes)
		size -= c.size
		taken = append(taken, c)
	}
	if len(q.waiting) == 0 {
		q.waiting = nil
	}
	return taken
}

// close refuses further calls, and returns those that still wait.
func (q *queue) close() []*call {
	q.mu.Lock()
	q.closed = true
	q.mu.Unlock()
	return q.take(math.MaxInt, math.MaxInt)
}

func answerAll(calls []*call, err error) {
	for _, c := range calls {
		c.fail(err)
	}
}
