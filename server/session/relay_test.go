package session

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"

	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader"
)

// relayServer is the leader's side of relays.
type relayServer struct {
	peerv1.UnimplementedPeerServiceServer
	view     *leader.Liveness
	received []*peerv1.RelayRequest
}

func (e *relayServer) Relay(stream peerv1.PeerService_RelayServer) error {
	return e.view.Receive(&recordingStream{stream, e})
}

type recordingStream struct {
	peerv1.PeerService_RelayServer
	server *relayServer
}

func (o *recordingStream) Recv() (*peerv1.RelayRequest, error) {
	m, err := o.PeerService_RelayServer.Recv()
	if err == nil {
		o.server.received = append(o.server.received, m)
	}
	return m, err
}

// listen serves a relayServer. It returns a connection to it, and a function that cuts both.
func listen(t *testing.T, e *relayServer) (peerv1.PeerServiceClient, func()) {
	listener := bufconn.Listen(1 << 20)
	server := grpc.NewServer()
	peerv1.RegisterPeerServiceServer(server, e)
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	conn, err := grpc.NewClient("passthrough:///leader", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) }))
	if err != nil {
		t.Fatal(err)
	}
	return peerv1.NewPeerServiceClient(conn), func() {
		server.Stop()
		<-served
		_ = conn.Close()
	}
}

// state returns the state that the leader would record for a node now.
func (e *relayServer) state(n *v1.Node) v1.NodeState {
	for _, c := range e.view.Transitions([]*v1.Node{n}, time.Minute, time.Now()) {
		return c.GetState()
	}
	return n.GetState()
}

func TestARelayTellsEverythingFirstAndThenWhatChanged(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		a, b := d.agent("a", "imap"), d.agent("b", "imap")
		e := &relayServer{view: leader.NewLiveness(beat, time.Now())}
		leader, cut := listen(d.t, e)
		ctx, stop := context.WithCancel(d.t.Context())
		ended := make(chan error, 1)
		go func() { ended <- d.hub.Relay(ctx, "m2", leader, beat/4) }()
		time.Sleep(beat / 8)
		synctest.Wait()
		if len(e.received) != 1 || !e.received[0].GetFull() || len(e.received[0].GetSessions()) != 2 {
			t.Fatalf("first: %v", e.received)
		}
		time.Sleep(beat)
		synctest.Wait()
		if len(e.received) != 1 {
			t.Errorf("nothing changed, and it reported %v", e.received[1:])
		}
		a.beat(1)
		b.stream.cancel()
		time.Sleep(beat / 2)
		synctest.Wait()
		if len(e.received) != 2 || e.received[1].GetFull() || len(e.received[1].GetSessions()) != 1 || len(e.received[1].GetEnded()) != 1 || e.received[1].GetEnded()[0] != "b" {
			t.Errorf("then: %v", e.received[1:])
		}
		stop()
		<-ended
		cut()
	})
}

func TestNodesAreSuspectWhileTheRelayIsBrokenAndUpWhenItIsBack(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		d.agent("a", "imap")
		e := &relayServer{view: leader.NewLiveness(beat, time.Now())}
		node := d.Machine.State().Node("a")
		for range 2 {
			leader, cut := listen(d.t, e)
			ended := make(chan error, 1)
			go func() { ended <- d.hub.Relay(d.t.Context(), "m2", leader, beat/4) }()
			time.Sleep(beat / 8)
			synctest.Wait()
			if got := e.state(node); got != up {
				t.Errorf("relayed: %v", got)
			}
			if e.view.HeardRecently("a", "i-a", time.Now()) {
				t.Error("it reported nothing yet, and its record is relied on")
			}
			cut()
			if err := <-ended; err == nil {
				t.Error("the relay ended without an error")
			}
			synctest.Wait()
			if got := e.state(node); got != suspect {
				t.Errorf("the relay broke: %v", got)
			}
		}
	})
}

func TestAnAgentIsHeardOnceItsReportIsRecorded(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		a, generation := d.started()
		view := leader.NewLiveness(beat, time.Now())
		ctx, stop := context.WithCancel(d.t.Context())
		ended := make(chan error, 1)
		go func() { ended <- d.hub.Feed(ctx, "m1", view, beat/4) }()
		heard := func(want bool, why string) {
			t.Helper()
			time.Sleep(beat)
			a.settle()
			if view.HeardRecently("n", "i-n", time.Now()) != want || len(view.Silent(d.Machine.State().Nodes(), time.Now())) > 0 {
				t.Errorf("%s: heard recently is not %t, or it is silent", why, want)
			}
		}
		heard(false, "it reported nothing yet")
		d.Fail(func(*storev1.Command) error { return errNobody })
		a.beat(generation, serving("imap"))
		heard(false, "its report is not recorded")
		d.Fail(nil)
		heard(true, "its report is recorded")
		a.beat(generation, serving("imap"))
		heard(true, "it reports the same again")
		d.Must(&storev1.Command{Command: &storev1.Command_ReportNode{ReportNode: &storev1.ReportNode{
			Id: "n", Instance: "i-n", ReportedGeneration: generation, Reports: []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_FAILING}},
		}}})
		heard(false, "its member lagged, and finds another record")
		a.stream.cancel()
		time.Sleep(beat)
		synctest.Wait()
		if view.HeardRecently("n", "i-n", time.Now()) {
			t.Error("its session is over, and it counts as heard")
		}
		stop()
		<-ended
	})
}
