package rpc

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"

	"roster/client"
	"roster/fsm"
)

const (
	// maxConcurrentCalls is how many calls of Propose to one member may run at the same time.
	// Further proposals wait, and share the next call.
	maxConcurrentCalls = 4
	// maxBatchBytes is the maximum size of a batch. A larger proposal is sent alone.
	maxBatchBytes = 1 << 20
)

// batchingClient is a client of another member that sends proposals in batches. One call for
// each write would cost the leader as much as the write itself. A proposal never
// waits until a batch is full. Each caller gets its own result, has its own deadline,
// and learns whether its proposal was sent.
type batchingClient struct {
	peerv1.PeerServiceClient
	conn *grpc.ClientConn

	mu      sync.Mutex
	waiting []*pendingProposal
	senders int
}

// pendingProposal is the proposal of one caller.
type pendingProposal struct {
	envelopes []*storev1.Envelope
	size      int
	answer    chan proposalResult // buffered
}

type proposalResult struct {
	results []*storev1.Result
	err     error
	sent    bool // the leader may have received the proposal
}

// Propose implements PeerServiceClient. A command for which the leader must make a
// plan is sent alone.
func (c *batchingClient) Propose(ctx context.Context, r *peerv1.ProposeRequest, options ...grpc.CallOption) (*peerv1.ProposeResponse, error) {
	if needPlan(r.GetEnvelopes()) {
		return c.PeerServiceClient.Propose(ctx, r, options...)
	}
	p := &pendingProposal{envelopes: r.GetEnvelopes(), size: proto.Size(r), answer: make(chan proposalResult, 1)}
	c.enqueue(p)
	select {
	case d := <-p.answer:
		if d.sent {
			client.MarkSent(ctx)
		}
		if d.err != nil {
			return nil, d.err
		}
		return &peerv1.ProposeResponse{Results: d.results}, nil
	case <-ctx.Done():
		if !c.dequeue(p) {
			client.MarkSent(ctx) // it was sent, or will be in a moment
		}
		return nil, status.FromContextError(ctx.Err()).Err()
	}
}

func (c *batchingClient) enqueue(p *pendingProposal) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting = append(c.waiting, p)
	if c.senders < maxConcurrentCalls {
		c.senders++
		go c.sendLoop()
	}
}

// dequeue cancels a proposal. It returns false if the proposal is already being sent.
func (c *batchingClient) dequeue(p *pendingProposal) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.Index(c.waiting, p)
	if i < 0 {
		return false
	}
	c.waiting = slices.Delete(c.waiting, i, i+1)
	return true
}

// sendLoop sends batches until no proposal waits.
func (c *batchingClient) sendLoop() {
	for batch := c.nextBatch(); len(batch) > 0; batch = c.nextBatch() {
		c.sendBatch(batch)
	}
}

// nextBatch returns the next batch. It is empty if no proposal waits.
func (c *batchingClient) nextBatch() []*pendingProposal {
	c.mu.Lock()
	defer c.mu.Unlock()
	n, envelopes, size := 0, 0, 0
	for _, p := range c.waiting {
		envelopes, size = envelopes+len(p.envelopes), size+p.size
		if n > 0 && (envelopes > fsm.MaxBatch || size > maxBatchBytes) {
			break
		}
		n++
	}
	batch := slices.Clone(c.waiting[:n])
	if c.waiting = slices.Delete(c.waiting, 0, n); n == 0 {
		c.senders--
	}
	return batch
}

// sendBatch sends a batch to the member, and gives each caller its results.
func (c *batchingClient) sendBatch(batch []*pendingProposal) {
	var envelopes []*storev1.Envelope
	for _, p := range batch {
		envelopes = append(envelopes, p.envelopes...)
	}
	// Do not use a caller's context: its cancellation would fail the whole batch.
	ctx, cancel := context.WithTimeout(context.Background(), writeTimeout)
	defer cancel()
	attempt, sent := client.Attempt(ctx)
	answer, err := c.PeerServiceClient.Propose(attempt, &peerv1.ProposeRequest{Envelopes: envelopes})
	if len(batch) > 1 && refusedWhole(err) {
		// One proposal made the member refuse the whole batch. Nothing was executed, so
		// send each proposal alone.
		for _, p := range batch {
			c.sendBatch([]*pendingProposal{p})
		}
		return
	}
	results := answer.GetResults()
	if err == nil && len(results) != len(envelopes) {
		err = fmt.Errorf("the leader answered %d results to %d commands", len(results), len(envelopes))
	}
	for _, p := range batch {
		d := proposalResult{err: err, sent: sent()}
		if err == nil {
			d.results, results = results[:len(p.envelopes):len(p.envelopes)], results[len(p.envelopes):]
		}
		p.answer <- d
	}
}

// refusedWhole reports whether the member refused a call before it executed any part
// of it.
func refusedWhole(err error) bool {
	code := status.Code(err)
	return code == codes.InvalidArgument || code == codes.FailedPrecondition || code == codes.ResourceExhausted
}
