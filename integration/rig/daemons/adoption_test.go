package daemons_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/agent"
	"roster/agent/daemon"
	"roster/agent/daemon/process"
	"roster/integration/rig/daemons"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// member is a fake member. It sends the sets that the test chooses, and records each
// heartbeat.
type member struct {
	v1.UnimplementedAgentServiceServer
	t       *testing.T
	address string

	mu      sync.Mutex
	set     *v1.AssignmentSet
	changed chan struct{} // closed and replaced with each set
	beats   []*v1.Heartbeat
}

func startMember(t *testing.T) *member {
	t.Helper()
	listener, err := net.Listen("tcp", loopback.FreeAddress(t))
	if err != nil {
		t.Fatal(err)
	}
	m := &member{t: t, address: listener.Addr().String(), changed: make(chan struct{})}
	server := grpc.NewServer()
	v1.RegisterAgentServiceServer(server, m)
	served := make(chan struct{})
	go func() { defer close(served); _ = server.Serve(listener) }()
	t.Cleanup(func() { server.Stop(); <-served })
	return m
}

func (m *member) Session(stream grpc.BidiStreamingServer[v1.SessionRequest, v1.SessionResponse]) error {
	if _, err := stream.Recv(); err != nil {
		return err
	}
	var sending sync.Mutex
	send := func(r *v1.SessionResponse) error {
		sending.Lock()
		defer sending.Unlock()
		return stream.Send(r)
	}
	err := send(&v1.SessionResponse{Message: &v1.SessionResponse_Welcome{Welcome: &v1.Welcome{
		ClusterId: "c", Cluster: "test", Epoch: 1, HeartbeatInterval: durationpb.New(200 * time.Millisecond),
	}}})
	if err != nil {
		return err
	}
	go func() {
		for {
			m.mu.Lock()
			set, changed := m.set, m.changed
			m.mu.Unlock()
			if set != nil {
				_ = send(&v1.SessionResponse{Message: &v1.SessionResponse_Set{Set: set}})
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
		m.beats = append(m.beats, r.GetHeartbeat())
		m.mu.Unlock()
		_ = send(&v1.SessionResponse{Message: &v1.SessionResponse_Ack{Ack: &v1.HeartbeatAck{Sequence: r.GetHeartbeat().GetSequence(), HasLeader: true}}})
	}
}

// sendSet sends a set that names only imap. With an unspecified value, the set is empty.
func (m *member) sendSet(generation uint64, observe bool, wanted v1.Wanted) {
	set := &v1.AssignmentSet{Epoch: 1, Generation: generation, Observe: observe, Empty: wanted == v1.Wanted_WANTED_UNSPECIFIED}
	if !set.Empty {
		set.Assignments = []*v1.Assignment{{Service: "imap", Node: "n1", Wanted: wanted, DrainTimeout: durationpb.New(time.Hour)}}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.set = set
	close(m.changed)
	m.changed = make(chan struct{})
}

// reported returns the reports about imap, beginning with heartbeat i.
func (m *member) reported(i int) []*v1.ServiceReport {
	m.mu.Lock()
	defer m.mu.Unlock()
	var all []*v1.ServiceReport
	for _, h := range m.beats[i:] {
		all = append(all, h.GetReports()...)
	}
	return all
}

func (m *member) count() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.beats)
}

// reads waits until a new heartbeat reports this state for this generation.
func (m *member) reads(generation uint64, state v1.ServiceState) {
	m.t.Helper()
	from := m.count()
	within(m.t, time.Minute, fmt.Sprintf("%s under generation %d", state, generation), func() error {
		m.mu.Lock()
		defer m.mu.Unlock()
		for _, h := range m.beats[from:] {
			if h.GetGeneration() == generation && len(h.GetReports()) == 1 && h.GetReports()[0].GetState() == state {
				return nil
			}
		}
		return fmt.Errorf("heartbeats: %v", m.beats[max(from-1, 0):])
	})
}

// runAgent runs an agent until the returned function is called.
func runAgent(t *testing.T, cfg agent.Config) (stop func()) {
	t.Helper()
	a, err := agent.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- a.Run(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-done; err != nil {
			t.Errorf("agent: %v", err)
		}
	})
	t.Cleanup(stop)
	return stop
}

// keepalive keeps an IMAP session open and sends commands again and again.
type keepalive struct {
	t       *testing.T
	session *testmail.IMAP
}

func (k keepalive) wantAlive(when string) {
	k.t.Helper()
	if err := k.session.Do("NOOP"); err != nil {
		k.t.Fatalf("the session ended %s: %v", when, err)
	}
}

// An operator has started this Dovecot. Roster observes it, takes it over, drains it
// and stops it, with either driver. The process is not restarted, and no session ends
// before the end of its drain.
func TestARunningDovecotIsObservedTakenOverDrainedAndStopped(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	for _, name := range []string{agent.DriverProcess, agent.DriverExec} {
		t.Run(name, func(t *testing.T) { adoptDovecot(t, name) })
	}
}

func adoptDovecot(t *testing.T, driver string) {
	dir := loopback.Dir(t)
	port := loopback.Ports(t, 1)[0]
	i, err := daemons.Dovecot(filepath.Join(dir, "imap"), "n1-imap", loopback.Host, port)
	if err != nil {
		t.Fatal(err)
	}
	start(t, i)
	address := loopback.Address(port)
	k := keepalive{t: t}
	within(t, time.Minute, "log in", func() error {
		k.session, err = testmail.Inbox(address, "ann")
		return err
	})
	pid, err := i.PID()
	if err != nil || pid == 0 {
		t.Fatalf("pid %d: %v", pid, err)
	}
	sameProcess := func(when string) {
		t.Helper()
		k.wantAlive(when)
		if now, err := i.PID(); err != nil || now != pid {
			t.Fatalf("%s: process was %d, is %d (%v)", when, pid, now, err)
		}
	}

	m := startMember(t)
	dovecot := i.Config()
	if driver == agent.DriverExec {
		dovecot.Driver, dovecot.Process, dovecot.Exec = driver, nil, i.Scripts()
	}
	cfg := agent.Config{
		Node: "n1", Dir: filepath.Join(dir, "agent"), Members: []string{m.address}, ProbeInterval: 200 * time.Millisecond,
		Claims:  &v1.NodeClaims{Mode: v1.AgentMode_AGENT_MODE_OBSERVE},
		Daemons: []*filev1.DaemonConfig{dovecot},
		Logger:  slog.New(slog.NewTextHandler(t.Output(), nil)),
	}
	stop := runAgent(t, cfg)

	// The agent only observes the service, whatever its set asks for.
	m.reads(0, v1.ServiceState_SERVICE_STATE_SERVING)
	for g, wanted := range []v1.Wanted{v1.Wanted_WANTED_SERVING, v1.Wanted_WANTED_DRAINING, v1.Wanted_WANTED_UNSPECIFIED, v1.Wanted_WANTED_SERVING} {
		m.sendSet(uint64(g)+1, true, wanted)
		m.reads(uint64(g)+1, v1.ServiceState_SERVICE_STATE_SERVING)
	}
	sameProcess("while it was observed")

	// The agent takes the service over.
	from := m.count()
	m.sendSet(5, false, v1.Wanted_WANTED_SERVING)
	m.reads(5, v1.ServiceState_SERVICE_STATE_SERVING)
	sameProcess("at the takeover")
	// A restarted agent adopts the same process again.
	stop()
	sameProcess("when the agent ended")
	stop = runAgent(t, cfg)
	m.reads(5, v1.ServiceState_SERVICE_STATE_SERVING)
	sameProcess("when the agent was started anew")
	for _, r := range m.reported(from) {
		if r.GetState() == v1.ServiceState_SERVICE_STATE_UNSPECIFIED {
			continue // the new agent has not checked the service yet
		}
		if r.GetState() != v1.ServiceState_SERVICE_STATE_SERVING || r.GetPid() != int64(pid) || r.GetSessions() == 0 {
			t.Fatalf("a heartbeat said %v; the process is %d, with one session", r, pid)
		}
	}

	// The drain refuses new sessions, and the open session continues.
	m.sendSet(6, false, v1.Wanted_WANTED_DRAINING)
	m.reads(6, v1.ServiceState_SERVICE_STATE_DRAINING)
	within(t, time.Minute, "refuse new sessions", func() error { return testmail.Closed(address) })
	sameProcess("with the drain")
	// The drain is undone and then ordered again.
	m.sendSet(7, false, v1.Wanted_WANTED_SERVING)
	m.reads(7, v1.ServiceState_SERVICE_STATE_SERVING)
	sameProcess("when the drain was taken back")
	m.sendSet(8, false, v1.Wanted_WANTED_DRAINING)
	m.reads(8, v1.ServiceState_SERVICE_STATE_DRAINING)
	if err := k.session.Logout(); err != nil {
		t.Fatalf("the session ended before it was left: %v", err)
	}
	m.reads(8, v1.ServiceState_SERVICE_STATE_DRAINED)

	// The service stops. After that, Roster can start it.
	m.sendSet(9, false, v1.Wanted_WANTED_UNSPECIFIED)
	m.reads(9, v1.ServiceState_SERVICE_STATE_STOPPED)
	if now, err := i.PID(); err != nil || now != 0 {
		t.Fatalf("process %d runs on (%v)", now, err)
	}
	m.sendSet(10, false, v1.Wanted_WANTED_SERVING)
	m.reads(10, v1.ServiceState_SERVICE_STATE_SERVING)
	if now, err := i.PID(); err != nil || now == pid || now == 0 {
		t.Fatalf("process was %d, is %d (%v)", pid, now, err)
	}
	m.sendSet(11, false, v1.Wanted_WANTED_UNSPECIFIED)
	m.reads(11, v1.ServiceState_SERVICE_STATE_STOPPED)
	stop()
}

// open returns a process driver for one instance.
func open(t *testing.T, dir string, i *daemons.Instance, command *filev1.ProcessConfig) *process.Driver {
	t.Helper()
	d, err := process.New(daemon.Spec{Name: i.Service, Dir: filepath.Join(dir, "driver"), Owner: "n1", Services: []*v1.ServiceClaim{{
		Name: i.Service, Endpoints: []*v1.Endpoint{{Host: i.Host, Port: uint32(i.Port)}},
	}}}, process.Command{ProcessConfig: command})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := d.Close(); err != nil {
			t.Error(err)
		}
	})
	return d
}

// The agent takes nothing over if the pid file names another Dovecot, or a process that
// is not Dovecot.
func TestAnotherDovecotIsNotTakenOver(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	dir, ports := loopback.Dir(t), loopback.Ports(t, 2)
	other, err := daemons.Dovecot(filepath.Join(dir, "other"), "other-imap", loopback.Host, ports[0])
	if err != nil {
		t.Fatal(err)
	}
	mine, err := daemons.Dovecot(filepath.Join(dir, "mine"), "mine-imap", loopback.Host, ports[1])
	if err != nil {
		t.Fatal(err)
	}
	start(t, other)
	within(t, time.Minute, "log in", func() error {
		session, err := testmail.Inbox(loopback.Address(ports[0]), "ann")
		if err != nil {
			return err
		}
		return session.Logout()
	})
	command := mine.Command
	command.Adopt = &filev1.AdoptConfig{PidFile: other.PIDFile()} // a mistake that an operator may make
	d := open(t, dir, mine, command)
	if err := d.Set(t.Context(), daemon.Set{"imap": daemon.Open}); err == nil || !strings.Contains(err.Error(), "listens on none") {
		t.Errorf("set: %v", err)
	}
	if err := d.Set(t.Context(), daemon.Set{"imap": daemon.Absent}); err != nil {
		t.Error(err)
	}
	if pid, err := other.PID(); err != nil || pid == 0 {
		t.Fatalf("the other one was touched: %s", errors.Join(errors.New(strconv.Itoa(pid)), err))
	}
}

func TestARunningPostfixIsTakenOverAndStopped(t *testing.T) {
	require.Real(t)
	require.Daemons(t)
	dir, port := loopback.Dir(t), loopback.Ports(t, 1)[0]
	i, err := daemons.Postfix(filepath.Join(dir, "mx"), "n1-mx", loopback.Host, port)
	if err != nil {
		t.Fatal(err)
	}
	start(t, i)
	var session *testmail.SMTP
	within(t, time.Minute, "greet", func() error {
		session, err = testmail.Greet(loopback.Address(port))
		return err
	})
	pid, err := i.PID()
	if err != nil || pid == 0 {
		t.Fatalf("pid %d: %v", pid, err)
	}
	d := open(t, dir, i, i.Command)
	if err := d.Set(t.Context(), daemon.Set{i.Service: daemon.Open}); err != nil {
		t.Fatal(err)
	}
	if o, err := d.Observe(t.Context()); err != nil || !o.Running || o.PID != int64(pid) {
		t.Fatalf("observed %+v (%v), the process is %d", o, err, pid)
	}
	if err := session.SendSubject("ann@example.test", "sent across the takeover"); err != nil {
		t.Errorf("the session ended with the takeover: %v", err)
	}
	if err := session.Quit(); err != nil {
		t.Error(err)
	}
	if err := d.Set(t.Context(), daemon.Set{}); err != nil {
		t.Fatal(err)
	}
	if now, err := i.PID(); err != nil || now != 0 {
		t.Fatalf("process %d runs on (%v)", now, err)
	}
}
