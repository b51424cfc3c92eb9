package raftnode

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	"roster/server/channel"
	"roster/server/moment"
)

const (
	// entriesInFlight is how many entries may wait for their commit at the same time. At
	// this limit, new calls wait in the queue, and are batched into the next entry.
	entriesInFlight = 2
	// entrySize limits the bytes of envelopes that are batched into one entry. A larger
	// request gets its own entry.
	entrySize = 1 << 20
	// requestSize is the maximum size of one call of Propose, in bytes.
	requestSize = 8 << 20
	// stuckAfter is how long a leader may refuse writes because of a leadership
	// transfer. A successful transfer takes at most two election timeouts.
	stuckAfter = 10 * time.Second
)

// Propose writes commands. When they are committed and applied here, it returns their
// results in the same order. Only the leader can do this. All commands of one call
// are in the same entry, together with those of other waiting calls. Propose sets the
// time, the schema and the cluster id in copies of the envelopes. The caller must not
// change the commands after the call.
//
// If the error wraps ErrUnknownOutcome, the commands may or may not be applied. After
// any other error, they are never applied. A refused command is not an error: its Result
// says why it was refused.
func (n *Node) Propose(ctx context.Context, envelopes []*storev1.Envelope) ([]*storev1.Result, error) {
	if err := n.waitStarted(ctx); err != nil {
		return nil, err
	}
	for _, envelope := range envelopes {
		if id := envelope.GetClusterId(); id != "" && id != n.cfg.Identity.ClusterID {
			return nil, fmt.Errorf("%w: %s, this one is %s", ErrWrongCluster, id, n.cfg.Identity.ClusterID)
		}
		if envelope.GetCommand().GetCommand() == nil {
			return nil, errors.New("propose: an envelope has no command")
		}
	}
	current, err := n.readyLeadership(ctx)
	if err != nil {
		return nil, err
	}
	// Refuse commands with a newer schema. They would stop members that cannot read them.
	refused, readable := splitRefused(envelopes, n.cfg.Machine.State().RefuseNewerSchema)
	written, err := n.propose(ctx, current, readable)
	if err != nil || len(readable) == len(envelopes) {
		return written, err
	}
	return merge(refused, written), nil
}

// propose is like Propose, but does not wait until the leadership is ready.
func (n *Node) propose(ctx context.Context, r *leadership, envelopes []*storev1.Envelope) ([]*storev1.Result, error) {
	if len(envelopes) == 0 {
		return nil, nil
	}
	c := newCall(r, envelopes)
	if len(envelopes) > fsm.MaxBatch || c.size > requestSize {
		return nil, fmt.Errorf("%w: %d commands of %d bytes; an entry holds %d of %d", ErrTooLarge, len(envelopes), c.size, fsm.MaxBatch, requestSize)
	}
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("propose: %w", err)
	}
	if !n.queue.put(c) {
		return nil, ErrStopping
	}
	select {
	case o := <-c.answer:
		return o.results, o.err
	case <-ctx.Done():
		if c.giveUp() {
			return nil, fmt.Errorf("propose: %w", ctx.Err())
		}
		return nil, fmt.Errorf("propose: %w: %w", ErrUnknownOutcome, ctx.Err())
	case <-n.gone:
		select {
		case o := <-c.answer:
			return o.results, o.err
		default:
			return nil, fmt.Errorf("propose: %w: %w", ErrUnknownOutcome, ErrStopping)
		}
	}
}

// commitLoop puts waiting calls into entries. It waits only while entriesInFlight
// entries are being committed. So a single call is written at once, and many calls
// share the next entry.
func (n *Node) commitLoop(ctx context.Context) {
	for channel.Wait(ctx, n.queue.wake) {
		for {
			select {
			case n.inFlight <- struct{}{}:
			case <-ctx.Done():
				return
			}
			calls := n.queue.take(fsm.MaxBatch, entrySize)
			if len(calls) == 0 {
				<-n.inFlight
				break
			}
			n.commit(calls, func() { <-n.inFlight })
		}
	}
}

// commit gives one entry to raft, and returns the results to the callers.
func (n *Node) commit(calls []*call, done func()) {
	calls = slices.DeleteFunc(calls, func(c *call) bool {
		over := c.leadership.ctx.Err() != nil
		if over {
			c.fail(fmt.Errorf("propose: %w", n.notLeader()))
		}
		return over
	})
	if len(calls) == 0 {
		done()
		return
	}
	entry, err := n.encode(calls)
	if err != nil {
		done()
		answerAll(calls, fmt.Errorf("propose: %w", err))
		return
	}
	// This call blocks while raft's main goroutine is busy, for example because of a
	// slow disk. It returns when raft stops.
	future := n.raft().Apply(entry, 0)
	n.calls.Go(func() {
		defer done()
		err := future.Error()
		n.transferRefused(err)
		if err != nil {
			answerAll(calls, fromRaft("propose", err))
			return
		}
		n.entries.Add(1)
		n.answer(calls, future)
	})
}

// encode builds one entry from calls. It copies the envelopes, since a caller whose
// context has ended may reuse them.
func (n *Node) encode(calls []*call) ([]byte, error) {
	now := timestamppb.New(n.Time())
	schema := n.schema()
	var envelopes []*storev1.Envelope
	for _, c := range calls {
		for _, e := range c.envelopes {
			envelopes = append(envelopes, &storev1.Envelope{
				Schema: schema, ClusterId: n.cfg.Identity.ClusterID, Caller: e.GetCaller(), RequestId: e.GetRequestId(),
				Time: now, Command: e.GetCommand(), PlanBasis: e.GetPlanBasis(),
			})
		}
	}
	return fsm.EncodeEntry(envelopes)
}

// answer returns to each caller the results of its own commands.
func (n *Node) answer(calls []*call, future raft.ApplyFuture) {
	response, _ := future.Response().(applyResult)
	if response.err != nil {
		answerAll(calls, fmt.Errorf("propose: %w: %w", ErrUnknownOutcome, response.err))
		return
	}
	results := response.results
	for _, c := range calls {
		count := len(c.envelopes)
		if len(results) < count {
			c.fail(fmt.Errorf("propose: %w: entry %d gave too few results", ErrUnknownOutcome, future.Index()))
			continue
		}
		c.answer <- outcome{results: results[:count:count]}
		results = results[count:]
	}
}

// splitRefused separates the refused commands from the rest. refused[i] is the refusal
// of envelopes[i], or nil if that envelope is in rest.
func splitRefused(envelopes []*storev1.Envelope, refuse func(*storev1.Command) *storev1.Result) (refused []*storev1.Result, rest []*storev1.Envelope) {
	refused = make([]*storev1.Result, len(envelopes))
	for i, e := range envelopes {
		if refused[i] = refuse(e.GetCommand()); refused[i] == nil {
			rest = append(rest, e)
		}
	}
	return refused, rest
}

// merge fills the nil elements of refused with the results in rest, in order.
func merge(refused, rest []*storev1.Result) []*storev1.Result {
	for i := range refused {
		if refused[i] == nil {
			refused[i], rest = rest[0], rest[1:]
		}
	}
	return refused
}

// Time returns the timestamp that a command would get now. The leader must compare the
// times in records with Time, not with the local clock, which may differ.
//
// The result is never before the last applied entry or the previous result. If an earlier
// leader's clock was ahead, Time continues from that leader's time at 90% speed until the
// local clock catches up. Time must keep running, or timeouts would not expire.
func (n *Node) Time() time.Time {
	applied := n.replica.latest()
	n.clock.Lock()
	defer n.clock.Unlock()
	read := n.cfg.Now()
	switch last := n.clock.last; {
	case last.Before(applied):
		n.clock.last = applied
	case !last.IsZero():
		gone := max(0, read.Sub(n.clock.at))
		n.clock.last = last.Add(gone - gone/10)
	}
	n.clock.at = read
	// Round(0) strips the monotonic reading, so that Later compares wall clock times.
	n.clock.last = moment.Later(n.clock.last, read.Round(0))
	return n.clock.last
}
