package link

import (
	"context"
	"errors"
	"net"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/link/setfile"
	v1 "roster/proto/roster/v1"
)

// The tests of package agent have whole sessions, with daemons that follow the sets.

const clusterA = "cluster-a"

// welcomer is a member that sends only its welcome.
type welcomer struct {
	v1.UnimplementedAgentServiceServer
}

func (welcomer) Session(stream grpc.BidiStreamingServer[v1.SessionRequest, v1.SessionResponse]) error {
	err := stream.Send(&v1.SessionResponse{Message: &v1.SessionResponse_Welcome{Welcome: &v1.Welcome{ClusterId: clusterA}}})
	<-stream.Context().Done()
	return err
}

// newLink returns a link that finds a welcomer at every address.
func newLink(t *testing.T) *Link {
	listener, server := bufconn.Listen(64<<10), grpc.NewServer()
	v1.RegisterAgentServiceServer(server, welcomer{})
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	l, err := New(Config{
		Dir: t.TempDir(), Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap", Daemon: "imap"}}},
		Dial:     func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) },
		Welcomed: func(*v1.Welcome) {},
	})
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// An agent whose member knows no leader tries other members, and may keep its session.
func TestANewChangeModeIsStillSentAfterAHelloToAnotherMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLink(t)
		open := func(address string) *session {
			s, err := l.open(t.Context(), address)
			if err != nil {
				t.Fatal(err)
			}
			return s
		}
		kept := open("127.0.0.1:1")
		defer kept.close()
		l.ClaimMode("imap", v1.ChangeMode_CHANGE_MODE_RESTART)
		open("127.0.0.1:2").close()

		next, err := kept.watch(t.Context(), t.Context())
		if next == nil {
			t.Fatalf("no new session has the claims: %v", err)
		}
		defer next.close()
		if got := next.claims.GetServices()[0].GetChangeMode(); got != v1.ChangeMode_CHANGE_MODE_RESTART {
			t.Errorf("the new session claims %s", got)
		}
	})
}

// A member sends the list of its members only in the first acknowledgement after a change.
func TestANewerAcknowledgementKeepsTheMembersOfOneThatNobodyRead(t *testing.T) {
	s := &session{acked: make(chan *v1.HeartbeatAck, 1)}
	s.keepAck(&v1.HeartbeatAck{Sequence: 1, Members: []string{"m1:1"}, RevokedMembers: []*v1.Revocation{{Party: "member/m2"}}})
	s.keepAck(&v1.HeartbeatAck{Sequence: 2})
	if got := <-s.acked; got.GetSequence() != 2 || len(got.GetMembers()) != 1 || len(got.GetRevokedMembers()) != 1 {
		t.Errorf("got %v", got)
	}
}

func TestARevocationInTheFutureDoesNotCoverLaterCertificates(t *testing.T) {
	m := membership{path: filepath.Join(t.TempDir(), setfile.Name)}
	learn := func(from string, store func([]*v1.Revocation) error) {
		err := store([]*v1.Revocation{{Party: from, RevokeTime: timestamppb.New(time.Now().Add(time.Hour))}})
		if at := m.revokedAt(from); err != nil || at.IsZero() || at.After(time.Now()) {
			t.Errorf("%s: revoked at %s, %v", from, at, err)
		}
	}
	learn("welcome", func(r []*v1.Revocation) error { return m.welcome(&v1.Welcome{ClusterId: clusterA, RevokedMembers: r}) })
	learn("heartbeat", func(r []*v1.Revocation) error {
		return m.update(&v1.HeartbeatAck{Members: []string{"m1:1"}, RevokedMembers: r})
	})
}

func TestWithoutTLSOnlyMembersOnThisHostAreCandidates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newLink(t).membership
		err := m.welcome(&v1.Welcome{ClusterId: clusterA, Members: []string{"127.0.0.1:9", "192.0.2.1:9"}})
		if got := m.candidates(); err != nil || !slices.Equal(got, []string{"127.0.0.1:9"}) {
			t.Errorf("%v, %v", got, err)
		}
	})
}

func TestAnAgentCallsAgainWithinOneHeartbeat(t *testing.T) {
	for _, heartbeat := range []time.Duration{100 * time.Millisecond, 500 * time.Millisecond, defaultHeartbeat} {
		if got := retryPause(errNoCandidate, 20, heartbeat); got != heartbeat {
			t.Errorf("with a heartbeat of %s, the longest pause is %s", heartbeat, got)
		}
	}
}

func TestTheErrorOfAMemberKeepsItsCode(t *testing.T) {
	err := &memberError{"member a", status.Error(codes.AlreadyExists, "in use")}
	if status.Code(err) != codes.AlreadyExists || !refused(errors.Join(err)) {
		t.Fatal("the code is lost")
	}
}
