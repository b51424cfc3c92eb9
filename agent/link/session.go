package link

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// openTimeout limits the time from dialing a member to receiving its Welcome.
	openTimeout = 2 * time.Second
	// defaultHeartbeat is used if neither the member nor the config sets an
	// interval.
	defaultHeartbeat = 2 * time.Second
	// heartbeatGap is the shortest time between heartbeats. Reports that change within
	// this time are sent in one heartbeat.
	heartbeatGap = 20 * time.Millisecond
	// figuresEvery is the number of heartbeat intervals between two heartbeats with figures.
	figuresEvery = 2
	// noLeaderTimeout is how long a member may know no leader before the agent tries
	// other members.
	noLeaderTimeout = 2 * time.Second
)

// errNoAck means that the member does not answer, although its TCP connection
// may still work.
var errNoAck = errors.New("the member does not acknowledge heartbeats")

// session is one gRPC stream to one member. After any error it is closed and a
// new one is opened.
type session struct {
	link      *Link
	address   string
	conn      *grpc.ClientConn
	stream    grpc.BidiStreamingClient[v1.SessionRequest, v1.SessionResponse]
	cancel    context.CancelFunc
	heartbeat time.Duration
	// behind is true if the member's cluster is in an older epoch than the held
	// set.
	behind bool
	// claims are those of its Hello.
	claims *v1.NodeClaims
	// renewals is how often the certificate had been renewed when the session began.
	renewals uint64
	// sequence is the number of the last heartbeat that was sent.
	sequence uint64
	// figuresTime is when a heartbeat last had figures.
	figuresTime time.Time
	// acked has the newest acknowledgement that watch has not read yet.
	acked chan *v1.HeartbeatAck
}

// run runs the session until it ends. If watch has opened a session that replaces this
// one, run returns the new session. Otherwise it returns an error.
func (s *session) run(ctx context.Context) (*session, error) {
	defer s.close()
	if s.behind {
		s.link.cfg.Reports.PutHost(func(h *v1.Heartbeat) { h.Ahead = true })
	}
	var next *session
	group, groupCtx := errgroup.WithContext(ctx)
	// Cancelling the stream when the group ends ensures that Send and Recv
	// return.
	stop := context.AfterFunc(groupCtx, s.cancel)
	defer stop()
	group.Go(s.receive)
	group.Go(func() error { return s.sendHeartbeats(groupCtx) })
	group.Go(func() (err error) {
		// The new session must outlive this one, so it gets the outer ctx.
		next, err = s.watch(groupCtx, ctx)
		return err
	})
	if err := group.Wait(); next == nil {
		return nil, &memberError{"session with member " + s.address, err}
	}
	return next, nil
}

// errMoved means that a new session replaces this one.
var errMoved = errors.New("moved to another member")

// receive reads sets and acknowledgements until the stream fails.
func (s *session) receive() error {
	for {
		if _, err := s.nextAck(); err != nil {
			return err
		}
	}
}

// nextAck reads the stream up to the next acknowledgement. It puts sets into the inbox
// and the acknowledgement into s.acked. Neither of these blocks.
func (s *session) nextAck() (*v1.HeartbeatAck, error) {
	for {
		switch r, err := s.stream.Recv(); {
		case err != nil:
			return nil, err
		case r.GetSet() != nil:
			s.link.inbox.put(r.GetSet())
		case r.GetAck() != nil:
			s.keepAck(r.GetAck())
			return r.GetAck(), nil
		}
	}
}

// keepAck puts ack into s.acked, replacing any unread acknowledgement. A member sends
// each member list only once, so an ack without a list inherits the unread list.
func (s *session) keepAck(ack *v1.HeartbeatAck) {
	select {
	case old := <-s.acked:
		if len(ack.GetMembers()) == 0 {
			ack.Members, ack.RevokedMembers = old.GetMembers(), old.GetRevokedMembers()
		}
	default:
	}
	s.acked <- ack
}

// send sends one heartbeat.
func (s *session) send() {
	select {
	case <-s.link.cfg.Reports.Due(): // this heartbeat has that change
	default:
	}
	h := s.link.cfg.Reports.Heartbeat()
	s.sequence++
	h.Sequence = s.sequence
	if time.Since(s.figuresTime) >= figuresEvery*s.heartbeat {
		h.Figures, s.figuresTime = s.link.cfg.Figures(h.GetReports()), time.Now()
	}
	// A failed Send returns only io.EOF. Recv returns the reason.
	_ = s.stream.Send(&v1.SessionRequest{Message: &v1.SessionRequest_Heartbeat{Heartbeat: h}})
}

// sendHeartbeats sends heartbeats at their interval, and at once when a report changed.
func (s *session) sendHeartbeats(ctx context.Context) error {
	for s.send(); pause.For(ctx, heartbeatGap); s.send() {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(s.heartbeat):
		case <-s.link.cfg.Reports.Due():
		}
	}
	return ctx.Err()
}

// ackTimeout is how long heartbeats may stay without an acknowledgement. It is
// short, so that the agent can reach another member before the node counts as
// down.
func (s *session) ackTimeout() time.Duration { return max(s.heartbeat*5/2, time.Second) }

// watch ends the session if acknowledgements stop, and looks for another member if this
// one knows no leader. It also starts a new session if the claims change or the
// certificate was renewed, because the agent presents both only when a session opens.
func (s *session) watch(ctx, outer context.Context) (*session, error) {
	silence := time.NewTimer(s.ackTimeout())
	var lost <-chan time.Time // nil while the member knows a leader
	for {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-s.link.claimsChanged:
			if proto.Equal(s.claims, s.link.claimsNow()) {
				continue // they changed before its Hello
			}
			next, err := s.link.open(outer, s.address)
			return next, cmp.Or(err, errMoved)
		case <-silence.C:
			return nil, fmt.Errorf("%w for %s", errNoAck, s.ackTimeout())
		case ack := <-s.acked:
			silence.Reset(s.ackTimeout())
			s.link.cfg.Acknowledged(ack)
			s.link.tellState(s.link.stateAfter(ack))
			if err := s.link.membership.update(ack); err != nil {
				s.link.log.Error("cannot save the list of members", "error", err)
			}
			if s.link.renewal != nil {
				s.link.renewal.Trust(ack.GetTrust())
				if s.renewals != s.link.renewals.Load() {
					next, err := s.link.open(outer, s.address)
					return next, cmp.Or(err, errMoved)
				}
			}
			if ack.GetHasLeader() {
				lost = nil
			} else if lost == nil {
				lost = time.After(noLeaderTimeout)
			}
		case <-lost:
			// Try each other member once. The current session stays open until
			// a better one is found.
			if next := s.findMemberWithLeader(outer); next != nil {
				s.link.log.Info("moved to a member that knows a leader", "from", s.address, "to", next.address)
				return next, errMoved
			}
			silence.Reset(s.ackTimeout())
			lost = time.After(pause.Jitter(noLeaderTimeout))
		}
	}
}

// findMemberWithLeader returns a session to another member that knows a leader, or nil if
// there is none.
func (s *session) findMemberWithLeader(ctx context.Context) *session {
	for _, address := range s.link.membership.candidates() {
		if address == s.address || ctx.Err() != nil {
			continue
		}
		next, err := s.link.open(ctx, address)
		if err != nil {
			continue
		}
		if next.knowsLeader() {
			return next
		}
		next.close()
	}
	return nil
}

// knowsLeader sends the first heartbeat and reports whether its acknowledgement says
// that the member knows a leader.
func (s *session) knowsLeader() bool {
	timer := time.AfterFunc(openTimeout, s.cancel)
	defer timer.Stop()
	s.send()
	ack, err := s.nextAck()
	return err == nil && ack.GetHasLeader()
}
