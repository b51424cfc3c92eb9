package agent

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/daemon"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

const (
	serving  = v1.Wanted_WANTED_SERVING
	draining = v1.Wanted_WANTED_DRAINING
	clusterA = "cluster-a"
)

// network connects agents and members in memory.
type network struct {
	mu        sync.Mutex
	listeners map[string]*bufconn.Listener
	dialled   []string
}

func (n *network) dial(ctx context.Context, address string) (net.Conn, error) {
	n.mu.Lock()
	n.dialled = append(n.dialled, address)
	l := n.listeners[address]
	n.mu.Unlock()
	if l == nil {
		return nil, errors.New("connection refused")
	}
	return l.DialContext(ctx)
}

// tried returns the addresses that were dialled.
func (n *network) tried() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.dialled)
}

// member is an AgentService that tests control.
type member struct {
	v1.UnimplementedAgentServiceServer
	server  *grpc.Server
	stopped chan struct{}

	mu sync.Mutex
	// cluster, epoch, members and heartbeat are sent in the Welcome.
	cluster   string
	epoch     uint64
	members   []string
	heartbeat time.Duration
	// revoked is in each acknowledgement, with members.
	revoked []*v1.Revocation
	// failure and refused are in each acknowledgement too.
	failure *timestamppb.Timestamp
	drained bool
	refused []*v1.RefusedService
	// refuse, if set, is the answer to a Hello.
	refuse error
	// orders are in each acknowledgement too.
	orders []*v1.SessionOrder
	// silent stops acknowledgements. leaderless means that the member knows no
	// leader.
	silent, leaderless bool
	set                *v1.AssignmentSet
	hellos             []*v1.Hello
	heartbeats         []*v1.Heartbeat
	sessions           int
	// changed is closed and replaced when set changes.
	changed chan struct{}
}

func (n *network) member(t *testing.T, address string) *member {
	l := bufconn.Listen(64 << 10)
	n.mu.Lock()
	if n.listeners == nil {
		n.listeners = make(map[string]*bufconn.Listener)
	}
	n.listeners[address] = l
	n.mu.Unlock()
	m := &member{server: grpc.NewServer(), stopped: make(chan struct{}), cluster: clusterA, epoch: 1, heartbeat: time.Second, changed: make(chan struct{})}
	v1.RegisterAgentServiceServer(m.server, m)
	go func() { defer close(m.stopped); _ = m.server.Serve(l) }()
	t.Cleanup(m.stop)
	return m
}

func (m *member) stop() { m.server.Stop(); <-m.stopped }

func (m *member) Session(stream grpc.BidiStreamingServer[v1.SessionRequest, v1.SessionResponse]) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	m.mu.Lock()
	m.hellos = append(m.hellos, first.GetHello())
	refuse := m.refuse
	welcome := &v1.Welcome{ClusterId: m.cluster, Cluster: "test", Epoch: m.epoch, HeartbeatInterval: durationpb.New(m.heartbeat), Members: m.members}
	m.sessions++
	m.mu.Unlock()
	defer func() { m.mu.Lock(); m.sessions--; m.mu.Unlock() }()
	if refuse != nil {
		return refuse
	}
	if err := stream.Send(&v1.SessionResponse{Message: &v1.SessionResponse_Welcome{Welcome: welcome}}); err != nil {
		return err
	}
	var sending sync.Mutex
	send := func(r *v1.SessionResponse) { sending.Lock(); defer sending.Unlock(); _ = stream.Send(r) }
	go func() {
		for {
			m.mu.Lock()
			set, changed := m.set, m.changed
			m.mu.Unlock()
			if set != nil {
				send(&v1.SessionResponse{Message: &v1.SessionResponse_Set{Set: set}})
			}
			select {
			case <-changed:
			case <-stream.Context().Done():
				return
			}
		}
	}()
	for {
		r, err := stream.Recv()
		if err != nil {
			return err
		}
		m.mu.Lock()
		m.heartbeats = append(m.heartbeats, r.GetHeartbeat())
		silent, ack := m.silent, &v1.HeartbeatAck{Sequence: r.GetHeartbeat().GetSequence(), HasLeader: !m.leaderless, Refused: m.refused, FailureTime: m.failure, Drained: m.drained}
		ack.SessionOrders = m.orders
		if len(m.revoked) > 0 {
			ack.Members, ack.RevokedMembers = m.members, m.revoked
		}
		m.mu.Unlock()
		if !silent {
			send(&v1.SessionResponse{Message: &v1.SessionResponse_Ack{Ack: ack}})
		}
	}
}

func (m *member) with(do func()) { m.mu.Lock(); defer m.mu.Unlock(); do() }

// sendSet sends a set to every session.
func (m *member) sendSet(set *v1.AssignmentSet) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.set = set
	close(m.changed)
	m.changed = make(chan struct{})
}

// last returns the newest heartbeat, or nil if there was none.
func (m *member) last() *v1.Heartbeat {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.heartbeats) == 0 {
		return nil
	}
	return m.heartbeats[len(m.heartbeats)-1]
}

// heartbeatsFrom returns the heartbeats from index i on.
func (m *member) heartbeatsFrom(i int) []*v1.Heartbeat {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.heartbeats[i:])
}

// receivedHellos returns the Hellos that the member received.
func (m *member) receivedHellos() []*v1.Hello {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.hellos)
}

func (m *member) count() int { m.mu.Lock(); defer m.mu.Unlock(); return len(m.heartbeats) }

func (m *member) held() int { m.mu.Lock(); defer m.mu.Unlock(); return m.sessions }

// set returns a set of generation g in epoch 1. wants has pairs of a service
// and its wanted state.
func set(g uint64, wants ...any) *v1.AssignmentSet {
	s := &v1.AssignmentSet{Epoch: 1, Generation: g, Empty: len(wants) == 0}
	for pair := range slices.Chunk(wants, 2) {
		s.Assignments = append(s.Assignments, &v1.Assignment{
			Service: pair[0].(string), Node: "node-1", Wanted: pair[1].(v1.Wanted), DrainTimeout: durationpb.New(time.Minute),
		})
	}
	return s
}

// fixture is an agent under test with a simulated network and driver.
type fixture struct {
	t      *testing.T
	net    *network
	driver *fakeDriver
	cfg    Config
	agent  *Agent
	cancel context.CancelFunc
	done   chan error
}

// newFixture returns a fixture whose config names three members. None of them is
// listening yet.
func newFixture(t *testing.T, services ...string) *fixture {
	r := &fixture{t: t, net: &network{}, driver: newFakeDriver(services...)}
	r.cfg = Config{
		Node: "node-1", Dir: t.TempDir(), Members: []string{"127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"},
		Claims: &v1.NodeClaims{Region: "a", Zone: "a1"}, Logger: slog.New(slog.DiscardHandler),
		Drivers: make(map[string]daemon.Driver), Probe: r.driver.probe, Dial: r.net.dial,
	}
	for _, s := range services {
		r.daemon(s, v1.ChangeMode_CHANGE_MODE_LIVE, s)
	}
	return r
}

// daemon adds a daemon with some services to the node.
func (r *fixture) daemon(name string, mode v1.ChangeMode, services ...string) *filev1.DaemonConfig {
	d := &filev1.DaemonConfig{Name: name, ChangeMode: mode}
	for _, s := range services {
		port := uint32(1000 + len(r.driver.services) + len(r.cfg.Daemons)*10 + len(d.Services))
		d.Services = append(d.Services, &filev1.ServiceConfig{Name: s, Endpoints: []*filev1.EndpointConfig{{Host: "127.0.0.1", Port: port}}})
	}
	r.cfg.Daemons = append(r.cfg.Daemons, d)
	r.cfg.Drivers[name] = fakeDaemon{r.driver, services}
	return d
}

// start runs an agent until stop is called or the test ends.
func (r *fixture) start() { r.t.Helper(); r.begin(func(*Agent) {}) }

// begin does the same. The function changes the agent before it runs.
func (r *fixture) begin(change func(*Agent)) {
	r.t.Helper()
	a, err := New(r.cfg)
	if err != nil {
		r.t.Fatal(err)
	}
	change(a)
	ctx, cancel := context.WithCancel(context.Background())
	r.agent, r.cancel, r.done = a, cancel, make(chan error, 1)
	go func() { r.done <- a.Run(ctx) }()
	r.t.Cleanup(r.stop)
}

func (r *fixture) stop() {
	if r.cancel == nil {
		return
	}
	r.cancel()
	r.cancel = nil
	if err := <-r.done; err != nil {
		r.t.Errorf("run: %v", err)
	}
}

// report returns the agent's report of a service.
func (r *fixture) report(service string) *v1.ServiceReport {
	for _, have := range r.agent.Reports() {
		if have.GetService() == service {
			return have
		}
	}
	return nil
}

// waitFor waits, in virtual time, until a condition holds.
func (r *fixture) waitFor(what string, holds func() bool) {
	r.t.Helper()
	for range 60_000 {
		synctest.Wait()
		if holds() {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	var lines []string
	for _, have := range r.agent.Reports() {
		lines = append(lines, fmt.Sprintf("%s %s %q", have.GetService(), have.GetState(), have.GetDetail()))
	}
	r.t.Fatalf("not within ten minutes: %s\n%s\ncalls: %s", what, strings.Join(lines, "\n"), r.driver.callLog())
}

// hasState returns a function that reports whether a service is reported in a
// state.
func (r *fixture) hasState(service string, state v1.ServiceState) func() bool {
	return func() bool { return r.report(service).GetState() == state }
}

// advance waits for a duration of virtual time.
func advance(d time.Duration) { time.Sleep(d); synctest.Wait() }

func same(x, y proto.Message) bool { return proto.Equal(x, y) }

// Reports returns the current reports, sorted by service. They must not be
// changed.
func (a *Agent) Reports() []*v1.ServiceReport { return a.monitor.Heartbeat().GetReports() }

// startServing starts an agent and its member, and waits until imap serves with set 7.
func startServing(t *testing.T) (*fixture, *member) {
	t.Helper()
	r := newFixture(t, "imap")
	m := r.net.member(t, "127.0.0.1:1")
	m.sendSet(set(7, "imap", serving))
	r.start()
	r.waitFor("imap serves", r.hasState("imap", isServing))
	return r, m
}
