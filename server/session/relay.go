package session

import (
	"context"
	"iter"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/internal/slice"
	peerv1 "roster/proto/roster/peer/v1"
	"roster/server/leader"
)

// Feed regularly updates the leader's Liveness with the leader's own sessions, until
// ctx ends.
func (h *Hub) Feed(ctx context.Context, member string, to *leader.Liveness, every time.Duration) error {
	for m, now := range h.relayMessages(ctx, member, every) {
		to.Record(member, m, now)
	}
	return ctx.Err()
}

// Relay tells the leader which agents have a session with this member. It sends all of
// them first, then changes. It returns when the stream breaks. The caller then finds
// the leader and calls Relay again.
func (h *Hub) Relay(ctx context.Context, member string, to peerv1.PeerServiceClient, every time.Duration) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stream, err := to.Relay(ctx)
	if err != nil {
		return err
	}
	// The leader sends no messages. Recv returns only when the stream ends.
	var reader sync.WaitGroup
	reader.Go(func() {
		for {
			if _, err := stream.Recv(); err != nil {
				cancel(err)
				return
			}
		}
	})
	for m := range h.relayMessages(ctx, member, every) {
		if stream.Send(m) != nil {
			break // Send returns only io.EOF. The reader has the real error.
		}
	}
	reader.Wait()
	return context.Cause(ctx)
}

// relayMessages yields all sessions of this member, and then their changes, until ctx ends.
// Each message comes with the time that its durations refer to.
func (h *Hub) relayMessages(ctx context.Context, member string, every time.Duration) iter.Seq2[*peerv1.RelayRequest, time.Time] {
	return func(yield func(*peerv1.RelayRequest, time.Time) bool) {
		var told, toldFigures uint64
		tick := time.Tick(every)
		var closed *peerv1.ClosedPorts
		for full := true; ; full = false {
			since, past := h.pastSessions(time.Now())
			var heard []leader.Seen
			var ended []string
			if heard, ended, told = h.changedSessions(told); full {
				ended = nil
			}
			now := time.Now()
			m := &peerv1.RelayRequest{Member: member, Full: full, Ended: ended, Sessions: toRelay(heard, now), Closed: closed}
			m.Refused = toRelay(h.refusedCalls(now), now)
			if full {
				m.ListeningDuration, m.Past = durationpb.New(now.Sub(since)), toRelay(past, now)
			}
			if (full || closed != nil || len(heard)+len(ended)+len(m.GetRefused()) > 0) && !yield(m, now) {
				return
			}
			var figures []*peerv1.NodeFigures
			figures, now, toldFigures = h.changedFigures(toldFigures)
			for part := range inParts(figures) {
				if !yield(&peerv1.RelayRequest{Member: member, Figures: part}, now) {
					return
				}
			}
			select {
			case <-ctx.Done():
				return
			case <-tick:
				closed = nil
			case closed = <-h.cfg.Ports.Closed():
			}
		}
	}
}

// toRelay converts sessions for the leader. It sends how long ago an agent was heard,
// not when, since clocks differ.
func toRelay(seen []leader.Seen, now time.Time) []*peerv1.RelaySession {
	return slice.Map(seen, func(s leader.Seen) *peerv1.RelaySession {
		return &peerv1.RelaySession{
			Node: s.Node, Instance: s.Instance, SilentDuration: durationpb.New(max(0, now.Sub(s.Heard))), Unrecorded: s.Unrecorded,
		}
	})
}

// PortWatcher finds the services that ended together with their agent. Its methods must not block.
type PortWatcher interface {
	// Heard is called after each heartbeat that could be recorded. session is the
	// context of the agent's stream.
	Heard(session context.Context, node string)
	// Ended is called when a session ends. back reports whether the node has a new one here.
	Ended(session context.Context, node string, back func() bool)
	// Closed returns a channel that gets what the leader must be told.
	Closed() <-chan *peerv1.ClosedPorts
}

// noPorts is the PortWatcher that finds nothing.
type noPorts struct{}

func (noPorts) Heard(context.Context, string)              {}
func (noPorts) Ended(context.Context, string, func() bool) {}
func (noPorts) Closed() <-chan *peerv1.ClosedPorts         { return nil }

// hasSession reports whether a node's agent has a session with this member.
func (h *Hub) hasSession(node string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.sessions[node] != nil
}
