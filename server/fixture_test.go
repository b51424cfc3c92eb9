package server

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	metrics "github.com/hashicorp/go-metrics/compat"

	"roster/client"
	"roster/client/identity"
	"roster/fsm"
	"roster/integration/rig/await"
	"roster/integration/rig/loopback"
	"roster/integration/rig/wire"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
	"roster/server/session"
)

func TestMain(m *testing.M) { await.NoLeaks(m) }

// group is a cluster of real members, with real ports, disks and elections.
type group struct {
	t       *testing.T
	members []*testMember
	// files returns the members' certificates. If it is nil, the members use no TLS.
	files func(name string) identity.Files
	// raft replaces TCP between the members' Raft ports. If it is nil, they use TCP.
	raft *raftnode.Memory
	// wire replaces TCP between API ports, for a group in virtual time. It needs raft too.
	wire *wire.Net
	// dropped holds the API addresses to which members on the wire get no new connection.
	dropped sync.Map
}

type testMember struct {
	name, dir, address, raft string
	host                     *wire.Host // nil without group.wire
	member                   *Member
	stop                     context.CancelFunc
	done                     chan error
}

const testCluster = "test"

// startGroup starts n members, all with a vote.
func startGroup(t *testing.T, n int, files func(string) identity.Files) *group {
	t.Helper()
	g := &group{t: t, files: files}
	g.startAll(n)
	return g
}

func (g *group) startAll(n int) {
	t := g.t
	t.Helper()
	dir := t.TempDir() // first, so that it is deleted after the members have stopped
	t.Cleanup(g.stop)
	for i := range n {
		name := fmt.Sprintf("m%d", i+1)
		r := &testMember{name: name, dir: filepath.Join(dir, name), address: loopback.FreeAddress(t), raft: loopback.FreeAddress(t)}
		if g.wire != nil {
			r.host = g.wire.Host(name)
			r.address, r.raft = r.host.Address(7401), r.host.Address(7400)
		}
		g.members = append(g.members, r)
		if i == 0 {
			if _, err := raftnode.Init(r.dir, raftnode.InitOptions{
				ClusterName: testCluster, MemberName: name, RaftAddress: r.raft, Address: r.address,
				Profile: v1.TimingProfile_TIMING_PROFILE_RELAXED,
			}); err != nil {
				t.Fatal(err)
			}
			g.start(r)
			continue
		}
		g.join(r)
	}
}

// inVirtualTime runs a test with n members, without TLS, HTTP or real sockets. A busy host
// causes no election and no late heartbeat there.
func inVirtualTime(t *testing.T, n int, test func(*testing.T, *group)) {
	t.Helper()
	// Raft's metrics are global. A series that began in virtual time would spend minutes on
	// catching up with the real clock. So this test must not be parallel.
	plain := &metrics.Config{FilterDefault: true, TimerGranularity: time.Millisecond}
	defer func(before metrics.MetricSink) { _, _ = metrics.NewGlobal(plain, before) }(metrics.Default())
	_, _ = metrics.NewGlobal(plain, &metrics.BlackholeSink{}) // it never fails
	synctest.Test(t, func(t *testing.T) {
		g := &group{t: t, raft: raftnode.NewMemory(), wire: wire.New()}
		t.Cleanup(func() { time.Sleep(time.Minute) }) // raft's last goroutines end meanwhile
		g.startAll(n)
		test(t, g)
	})
}

func (g *group) dialFrom(host *wire.Host) func(context.Context, string) (net.Conn, error) {
	return func(ctx context.Context, address string) (net.Conn, error) {
		if _, dropped := g.dropped.Load(address); dropped {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		return host.Dial(ctx, address)
	}
}

// add makes r a member without a vote, and creates its folder.
func (g *group) add(r *testMember) (id string) {
	g.t.Helper()
	api := g.client(r.name, g.members[0].address)
	id = raftnode.NewMemberID()
	answer, err := v1.NewClusterServiceClient(api).JoinMember(g.within(), &v1.JoinMemberRequest{
		RequestId: api.RequestID(), Member: &v1.Member{Id: id, Name: r.name, RaftAddress: r.raft, Address: r.address, MaxSchema: fsm.Schema},
	})
	if err != nil {
		g.t.Fatal(err)
	}
	c := answer.GetCluster()
	if err := raftnode.PrepareJoin(r.dir, raftnode.Identity{
		ID: id, Name: r.name, ClusterID: c.GetId(), ClusterName: c.GetName(), RaftAddress: r.raft, Address: r.address, Profile: c.GetProfile(),
	}); err != nil {
		g.t.Fatal(err)
	}
	return id
}

func (g *group) join(r *testMember) {
	g.t.Helper()
	id, api := g.add(r), g.client(r.name, g.members[0].address)
	g.start(r)
	g.until("a vote for "+r.name, func() bool {
		list, err := v1.NewClusterServiceClient(api).ListMembers(g.within(), &v1.ListMembersRequest{})
		if err != nil {
			return false
		}
		for _, m := range list.GetMembers() {
			if m.GetId() == id && m.GetVoter() {
				return true
			}
		}
		return false
	})
}

func (g *group) start(r *testMember) { g.startAs(r, Config{}) }

// startAs starts a member with settings of the test.
func (g *group) startAs(r *testMember, cfg Config) {
	g.t.Helper()
	cfg.Dir, cfg.HTTPListen, cfg.Heartbeat, cfg.Version = r.dir, "127.0.0.1:0", 200*time.Millisecond, "test"
	if g.files != nil {
		cfg.TLS = g.files(r.name)
	}
	if g.raft != nil {
		cfg.Network = Network{Raft: g.raft}
	}
	if g.wire != nil {
		cfg.HTTPListen, cfg.Network.Listen, cfg.Network.Dial = "", r.host.Listen, g.dialFrom(r.host)
	}
	m, err := New(cfg)
	if err != nil {
		g.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	r.member, r.stop, r.done = m, cancel, make(chan error, 1)
	go func() { r.done <- m.Run(ctx) }()
}

// end stops a member as an operator would.
func (g *group) end(r *testMember) {
	if r.member == nil {
		return
	}
	r.stop()
	if err := <-r.done; err != nil {
		g.t.Errorf("member %s ended with: %v", r.name, err)
	}
	r.member = nil
	if g.raft != nil {
		g.raft.Drop(r.raft)
	}
}

// kill ends a member at once, as if its process had died.
func (g *group) kill(r *testMember) {
	r.member.Abandon()
	g.end(r)
}

func (g *group) stop() {
	for _, r := range g.members {
		g.end(r)
	}
}

// leader waits until all running members agree on the leader, and returns it.
func (g *group) leader() *testMember {
	g.t.Helper()
	var leader *testMember
	g.until("a leader that all know", func() bool {
		leader = nil
		for _, r := range g.members {
			if r.member == nil {
				continue
			}
			id, ok := r.member.Leader()
			if !ok || leader != nil && leader.member.ID() != id {
				return false
			}
			for _, c := range g.members {
				if c.member != nil && c.member.ID() == id {
					leader = c
				}
			}
			if leader == nil {
				return false
			}
		}
		return leader != nil
	})
	return leader
}

func (g *group) follower() *testMember {
	leader := g.leader()
	for _, r := range g.members {
		if r != leader && r.member != nil {
			return r
		}
	}
	g.t.Fatal("no follower runs")
	return nil
}

// client returns a client for some members. If the group uses TLS, the client has the
// certificate of name.
func (g *group) client(name string, addresses ...string) *client.Client {
	g.t.Helper()
	cfg := client.Config{Members: addresses}
	if g.wire != nil {
		cfg.Dial = g.wire.Host("client").Dial
	}
	if g.files != nil {
		tls, err := identity.ClientTLS(g.files(name), testCluster)
		if err != nil {
			g.t.Fatal(err)
		}
		cfg.TLS = tls
	}
	c, err := client.New(cfg)
	if err != nil {
		g.t.Fatal(err)
	}
	g.t.Cleanup(func() { _ = c.Close() })
	return c
}

// certificatesOf returns a function that issues certificates of a cluster by name.
// Names with m… are members, names with node-… are agents, names with viewer… and
// operator… are those users, and all others are admins.
func certificatesOf(t *testing.T, cluster string) func(name string) identity.Files {
	t.Helper()
	authority, err := identity.NewAuthority(cluster, 0)
	if err != nil {
		t.Fatal(err)
	}
	return certificatesFrom(t, authority)
}

// certificatesFrom does the same with an authority of the test.
func certificatesFrom(t *testing.T, authority *identity.Authority) func(name string) identity.Files {
	t.Helper()
	dir := t.TempDir()
	ca := filepath.Join(dir, "ca.pem")
	if err := os.WriteFile(ca, authority.CAPEM(), 0o600); err != nil {
		t.Fatal(err)
	}
	made := map[string]identity.Files{}
	return func(name string) identity.Files {
		if made[name].IsZero() {
			role := identity.Admin
			switch {
			case strings.HasPrefix(name, "node-"):
				role = identity.Agent
			case strings.HasPrefix(name, "m"):
				role = identity.Member
			case strings.HasPrefix(name, "viewer"):
				role = identity.Viewer
			case strings.HasPrefix(name, "operator"):
				role = identity.Operator
			}
			issued, err := authority.Issue(role, name, identity.Issue{})
			if err != nil {
				t.Fatal(err)
			}
			f := identity.Files{CA: ca, Cert: filepath.Join(dir, name+".pem"), Key: filepath.Join(dir, name+"-key.pem")}
			if err := issued.Save(f.Cert, f.Key); err != nil {
				t.Fatal(err)
			}
			made[name] = f
		}
		return made[name]
	}
}

// session opens an agent's session at a member and reads its first answer.
func (g *group) session(as string, r *testMember, node string) (v1.AgentService_SessionClient, error) {
	g.t.Helper()
	ctx, cancel := context.WithCancel(g.within())
	g.t.Cleanup(cancel)
	stream, err := v1.NewAgentServiceClient(g.client(as, r.address)).Session(ctx)
	if err != nil {
		return nil, err
	}
	_ = stream.Send(&v1.SessionRequest{Message: &v1.SessionRequest_Hello{Hello: &v1.Hello{
		Node: node, Instance: "i-" + node, Capability: session.LeastCapability, Claims: &v1.NodeClaims{Region: "a", Zone: "a1", Services: []*v1.ServiceClaim{{Name: "imap"}}},
	}}}) // a failed Send returns only io.EOF; Recv returns the reason
	first, err := stream.Recv()
	if err == nil && first.GetWelcome() == nil {
		g.t.Errorf("a session began with %v", first)
	}
	return stream, err
}

// heartbeats keeps a session alive until the test ends or the stream breaks.
func (g *group) heartbeats(stream v1.AgentService_SessionClient) {
	go func() {
		for {
			if _, err := stream.Recv(); err != nil {
				return
			}
		}
	}()
	go func() {
		tick := time.NewTicker(100 * time.Millisecond)
		defer tick.Stop()
		for {
			if stream.Send(&v1.SessionRequest{Message: &v1.SessionRequest_Heartbeat{Heartbeat: &v1.Heartbeat{}}}) != nil {
				return
			}
			select {
			case <-stream.Context().Done():
				return
			case <-tick.C:
			}
		}
	}()
}

func (g *group) addresses() (all []string) {
	for _, r := range g.members {
		all = append(all, r.address)
	}
	return all
}

func (g *group) within() context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	g.t.Cleanup(cancel)
	return ctx
}

func (g *group) until(what string, ok func() bool) {
	g.t.Helper()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	deadline := time.After(60 * time.Second)
	for !ok() {
		select {
		case <-deadline:
			g.t.Fatalf("waited a minute in vain for %s", what)
		case <-tick.C:
		}
	}
}
