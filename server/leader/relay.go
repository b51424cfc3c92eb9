package leader

import (
	"fmt"
	"time"

	"roster/internal/slice"
	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/load"
)

// Receive is the leader's side of a member's relay. When the stream breaks, all sessions that the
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
		l.Record(source, m, time.Now())
	}
}

// Record records a relay message of a source.
func (l *Liveness) Record(source string, m *peerv1.RelayRequest, now time.Time) {
	for _, s := range fromRelay(m.GetSessions(), now) {
		l.Heard(source, s)
	}
	for _, call := range fromRelay(m.GetRefused(), now) {
		l.Refused(call)
	}
	l.board.Put(m.GetFigures(), now)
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

// Figures returns the newest figures of a node, or nil if they are older than about 15 s. They may
// include services that are not ready. Callers must not change them.
func (l *Liveness) Figures(node string, now time.Time) []*v1.Figure {
	return l.board.Figures(node, now)
}

// Board returns the figures of this term, with their totals and history.
func (l *Liveness) Board() *load.Board { return l.board }

// fromRelay converts the sessions of a relay message.
func fromRelay(sessions []*peerv1.RelaySession, now time.Time) []Seen {
	return slice.Map(sessions, func(s *peerv1.RelaySession) Seen {
		heard := now.Add(-max(0, s.GetSilentDuration().AsDuration()))
		return Seen{Node: s.GetNode(), Instance: s.GetInstance(), Heard: heard, Unrecorded: s.GetUnrecorded()}
	})
}
