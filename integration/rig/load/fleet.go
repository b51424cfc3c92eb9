package load

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// FleetServices are the services that every node of a Fleet claims.
var FleetServices = []string{"imap", "jmap", "webdav", "smtp-inbound", "smtp-outbound", "submission", "pop3", "managesieve", "lmtp"}

// startTime is how long the services of an agent take to start. Without it, the agents'
// reports would delay the sets that are still on their way to other agents.
const startTime = 300 * time.Millisecond

// connecting is how many agents connect at the same time. Real agents have a processor
// each, these share a few. If thousands of handshakes took turns there, each would take
// longer than a member waits for it, and no agent would ever connect.
const connecting = 64

// Fleet has agents that only keep sessions. They report that every service in their set
// serves, but run nothing.
type Fleet struct {
	agents []*agent
	group  sync.WaitGroup
	cancel context.CancelFunc
	// Measures makes the agents send figures, as often as real agents do.
	Measures atomic.Bool
}

type agent struct {
	id string
	// members has the addresses of all members. The agent is connected to the first one.
	members []string
	// set is the newest set, which the agent keeps between sessions.
	set    *v1.AssignmentSet
	trust  credentials.TransportCredentials
	dialer net.Dialer
	// connects has room for the agents of a fleet that connect at the same time.
	connects chan struct{}
	measures *atomic.Bool

	mu sync.Mutex
	// held has the time when the agent first got a set with this many assignments.
	held [16]time.Time
	err  error
}

// Network is how agents connect to members.
type Network struct {
	// TLS returns the TLS settings of a node's agent. Nil: members have no certificates.
	TLS func(node string) *tls.Config
	// Sources are the addresses that the agents connect from. None: the kernel chooses.
	Sources []string
}

// NewFleet opens one session for each node, and distributes them over the members.
func NewFleet(members []string, nodes int, network Network) *Fleet {
	ctx, cancel := context.WithCancel(context.Background())
	f := &Fleet{cancel: cancel}
	connects := make(chan struct{}, connecting)
	for i := range nodes {
		first := i % len(members)
		a := &agent{id: fmt.Sprintf("node-%d", i+1), members: slices.Concat(members[first:], members[:first]), set: &v1.AssignmentSet{}, trust: insecure.NewCredentials(), connects: connects, measures: &f.Measures}
		if network.TLS != nil {
			a.trust = credentials.NewTLS(network.TLS(a.id))
		}
		if n := len(network.Sources); n > 0 {
			a.dialer.LocalAddr = &net.TCPAddr{IP: net.ParseIP(network.Sources[i%n])}
		}
		f.agents = append(f.agents, a)
		f.group.Go(func() { a.run(ctx) })
	}
	return f
}

// Close ends every session, and waits until all of them have ended.
func (f *Fleet) Close() {
	f.cancel()
	f.group.Wait()
}

// Holding returns how many agents have got a set with this many assignments, and when
// the first and the last of them got theirs.
func (f *Fleet) Holding(assignments int) (n int, first, last time.Time) {
	for _, a := range f.agents {
		a.mu.Lock()
		at := a.held[assignments]
		a.mu.Unlock()
		if at.IsZero() {
			continue
		}
		n++
		if first.IsZero() || at.Before(first) {
			first = at
		}
		if at.After(last) {
			last = at
		}
	}
	return n, first, last
}

// LastError returns the error of an agent that failed, or nil.
func (f *Fleet) LastError() error {
	for _, a := range f.agents {
		a.mu.Lock()
		err := a.err
		a.mu.Unlock()
		if err != nil {
			return fmt.Errorf("%s: %w", a.id, err)
		}
	}
	return nil
}

// run keeps a session. If it ends, the agent tries the other members, and waits like a
// real agent does.
func (a *agent) run(ctx context.Context) {
	for failures := 0; ctx.Err() == nil; failures++ {
		began := time.Now()
		err := a.session(ctx, a.members[0])
		if ctx.Err() != nil {
			return
		}
		a.mu.Lock()
		a.err = err
		a.mu.Unlock()
		if time.Since(began) > 5*time.Second {
			failures = 0
		}
		a.members = append(a.members[1:], a.members[0])
		pause.For(ctx, pause.Jitter(pause.Doubled(200*time.Millisecond, 2*time.Second, failures))) // backoff
	}
}

// dialOptions returns options that keep a connection small, as real agents do.
func (a *agent) dialOptions() []grpc.DialOption {
	return []grpc.DialOption{
		grpc.WithTransportCredentials(a.trust),
		grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
			return a.dialer.DialContext(ctx, "tcp", address)
		}),
		grpc.WithStaticStreamWindowSize(64 << 10), grpc.WithStaticConnWindowSize(64 << 10),
		grpc.WithReadBufferSize(4 << 10), grpc.WithWriteBufferSize(4 << 10),
	}
}

func (a *agent) claims() *v1.NodeClaims {
	claims := &v1.NodeClaims{Region: "a", Zone: "a1"}
	for i, s := range FleetServices {
		claims.Services = append(claims.Services, &v1.ServiceClaim{
			Name: s, ChangeMode: v1.ChangeMode_CHANGE_MODE_LIVE, Driver: "none", Storage: "nfs-1",
			Endpoints: []*v1.Endpoint{{Service: s, Node: a.id, Host: "127.0.0.1", Port: uint32(1000 + i), Tls: v1.Tls_TLS_NONE}},
		})
	}
	return claims
}

func (a *agent) session(ctx context.Context, member string) error {
	conn, err := grpc.NewClient(member, a.dialOptions()...)
	if err != nil {
		return fmt.Errorf("dial: %w", err)
	}
	defer func() { _ = conn.Close() }() // the session is over
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	a.connects <- struct{}{}
	stream, err := v1.NewAgentServiceClient(conn).Session(ctx) // returns once it is connected
	<-a.connects
	if err != nil {
		return fmt.Errorf("open a session: %w", err)
	}
	hello := &v1.Hello{
		Node: a.id, Instance: "bench-" + a.id, Claims: a.claims(), Version: "bench", Capability: capability,
		Epoch: a.set.GetEpoch(), Generation: a.set.GetGeneration(),
	}
	if err := stream.Send(&v1.SessionRequest{Message: &v1.SessionRequest_Hello{Hello: hello}}); err != nil {
		return fmt.Errorf("say hello: %w", err)
	}
	sets := make(chan *v1.AssignmentSet, 1)
	received := make(chan error, 1)
	go func() { received <- a.receive(stream, sets) }()
	err = a.beat(stream, sets, received)
	cancel()
	return err
}

// receive records when sets arrive, and passes on the newest one.
func (a *agent) receive(stream grpc.BidiStreamingClient[v1.SessionRequest, v1.SessionResponse], sets chan *v1.AssignmentSet) error {
	for {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		set := response.GetSet()
		if set == nil {
			continue
		}
		now := time.Now()
		a.mu.Lock()
		if n := len(set.GetAssignments()); n < len(a.held) && a.held[n].IsZero() {
			a.held[n] = now
		}
		a.mu.Unlock()
		select {
		case <-sets:
		default:
		}
		sets <- set
	}
}

// beat sends heartbeats regularly, and one more when the services of a new set have
// started.
func (a *agent) beat(stream grpc.BidiStreamingClient[v1.SessionRequest, v1.SessionResponse], sets <-chan *v1.AssignmentSet, received <-chan error) error {
	ticker := time.NewTicker(2 * time.Second)
	defer ticker.Stop()
	started := time.NewTimer(0)
	defer started.Stop()
	serves := a.set
	for sequence := uint64(1); ; {
		select {
		case a.set = <-sets:
			started.Reset(startTime)
			continue
		case <-started.C:
			serves = a.set
		case <-ticker.C:
		case err := <-received:
			return err
		}
		beat := heartbeat(sequence, serves)
		if a.measures.Load() && sequence%2 == 0 {
			beat.Figures = figuresOf(serves)
		}
		if err := stream.Send(&v1.SessionRequest{Message: &v1.SessionRequest_Heartbeat{Heartbeat: beat}}); err != nil {
			return errors.Join(err, <-received)
		}
		sequence++
	}
}

// heartbeat returns a report in which every service that the set wants serving is
// serving.
func heartbeat(sequence uint64, set *v1.AssignmentSet) *v1.Heartbeat {
	wanted := map[string]bool{}
	for _, assignment := range set.GetAssignments() {
		wanted[assignment.GetService()] = assignment.GetWanted() == v1.Wanted_WANTED_SERVING
	}
	beat := &v1.Heartbeat{Sequence: sequence, Epoch: set.GetEpoch(), Generation: set.GetGeneration()}
	for _, s := range FleetServices {
		state := v1.ServiceState_SERVICE_STATE_STOPPED
		if wanted[s] {
			state = v1.ServiceState_SERVICE_STATE_SERVING
		}
		beat.Reports = append(beat.Reports, &v1.ServiceReport{Service: s, State: state})
	}
	return beat
}

// figuresOf returns new random values for all built-in metrics of each service in a set.
func figuresOf(set *v1.AssignmentSet) *v1.Figures {
	all := &v1.Figures{}
	for _, a := range set.GetAssignments() {
		for _, metric := range []string{"sessions", "connections", "cpu", "queue"} {
			if metric != "queue" || strings.HasPrefix(a.GetService(), "smtp") {
				all.Figures = append(all.Figures, &v1.Figure{Service: a.GetService(), Metric: metric, Value: 100 * rand.Float64()})
			}
		}
	}
	return all
}

// capability is that of the agents whose sessions the fleet imitates.
const capability = 5
