package session

import (
	"context"
	"fmt"
	"iter"
	"sort"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	peerv1 "roster/proto/roster/peer/v1"
)

// Feed regularly updates the leader's Liveness with the leader's own sessions, until
// ctx ends.
func (h *Hub) Feed(ctx context.Context, member string, to *Liveness, every time.Duration) error {
	for m, now := range h.relayMessages(ctx, member, every) {
		to.apply(member, m, now)
	}
	return ctx.Err()
}

// Relay tells the leader which agents have a session with this member. It sends all of
// them first, then changes. It returns when the stream breaks. The caller then finds
// the leader and calls Relay again.
func (h *Hub) Relay(ctx context.Context, member string, leader peerv1.PeerServiceClient, every time.Duration) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stream, err := leader.Relay(ctx)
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
		var diff sessionDiff
		tick := time.Tick(every)
		var closed *peerv1.ClosedPorts
		for full := true; ; full = false {
			since, past := h.pastSessions(time.Now())
			heard, ended := diff.next(h.Sessions())
			now := time.Now()
			m := &peerv1.RelayRequest{Member: member, Full: full, Ended: ended, Sessions: toRelay(heard, now), Closed: closed}
			if full {
				m.ListeningDuration, m.Past = durationpb.New(now.Sub(since)), toRelay(past, now)
			}
			if (full || closed != nil || len(heard)+len(ended) > 0) && !yield(m, now) {
				return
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
func toRelay(seen []Seen, now time.Time) (sessions []*peerv1.RelaySession) {
	for _, s := range seen {
		sessions = append(sessions, &peerv1.RelaySession{
			Node: s.Node, Instance: s.Instance, SilentDuration: durationpb.New(max(0, now.Sub(s.Heard))), Unrecorded: s.Unrecorded,
		})
	}
	return sessions
}

// Receive is the leader's side of Relay. When the stream breaks, all sessions that the
// member reported count as broken. Their agents connect to another member, or the
// member reports them again in its next relay. Each relay is a separate source, so the
// end of an old relay does not affect a newer one.
func (l *Liveness) Receive(stream peerv1.PeerService_RelayServer) error {
	source := fmt.Sprintf("relay %d", l.relays.Add(1))
	defer l.endAll(source)
	for {
		m, err := stream.Recv()
		if err != nil {
			return err
		}
		if m.GetFull() {
			l.endAll(source)
		}
		l.apply(source, m, time.Now())
	}
}

// apply records a relay message of a source.
func (l *Liveness) apply(source string, m *peerv1.RelayRequest, now time.Time) {
	for _, s := range fromRelay(m.GetSessions(), now) {
		l.Heard(source, s)
	}
	for _, node := range m.GetEnded() {
		l.Ended(source, node)
	}
	if m.GetClosed() != nil {
		l.RecordClosedPorts(m.GetClosed())
	}
	if m.GetFull() {
		l.RecordPast(m.GetMember(), now.Add(-m.GetListeningDuration().AsDuration()), fromRelay(m.GetPast(), now))
	}
}

// fromRelay is the inverse of toRelay.
func fromRelay(sessions []*peerv1.RelaySession, now time.Time) (seen []Seen) {
	for _, s := range sessions {
		heard := now.Add(-max(0, s.GetSilentDuration().AsDuration()))
		seen = append(seen, Seen{Node: s.GetNode(), Instance: s.GetInstance(), Heard: heard, Unrecorded: s.GetUnrecorded()})
	}
	return seen
}

// sessionDiff compares successive lists of sessions and returns what has changed.
type sessionDiff struct {
	previous map[string]Seen
}

// next returns the sessions heard since the last call, and the nodes whose
// sessions ended. The first call returns everything.
func (n *sessionDiff) next(sessions []Seen) (heard []Seen, ended []string) {
	now := make(map[string]Seen, len(sessions))
	for _, s := range sessions {
		now[s.Node] = s
		if old, ok := n.previous[s.Node]; !ok || s.Heard.After(old.Heard) || s.Instance != old.Instance || s.Unrecorded != old.Unrecorded {
			heard = append(heard, s)
		}
	}
	for node := range n.previous {
		if _, ok := now[node]; !ok {
			ended = append(ended, node)
		}
	}
	sort.Slice(heard, func(i, j int) bool { return heard[i].Node < heard[j].Node })
	sort.Strings(ended)
	n.previous = now
	return heard, ended
}
