package agent

import (
	"context"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/link/setfile"
	"roster/client/identity"
	"roster/integration/rig/await"
	"roster/integration/rig/loopback"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// authority issues every certificate of these tests.
func authority(t *testing.T) *identity.Authority {
	t.Helper()
	a, err := identity.NewAuthority("test", time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// issued writes a certificate that is signed by a new authority.
func issued(t *testing.T, role, name string) (ca, cert, key string) {
	t.Helper()
	f := issuedBy(t, authority(t), role, name)
	return f.CA, f.Cert, f.Key
}

func issuedBy(t *testing.T, a *identity.Authority, role, name string) identity.Files {
	t.Helper()
	dir := t.TempDir()
	f := identity.Files{CA: filepath.Join(dir, "ca.pem"), Cert: filepath.Join(dir, "cert.pem"), Key: filepath.Join(dir, "key.pem")}
	c, err := a.Issue(identity.Role(role), name, identity.Issue{})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Save(f.Cert, f.Key); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(f.CA, a.CAPEM(), 0o600); err != nil {
		t.Fatal(err)
	}
	return f
}

// listenTLS returns a member on a real socket, with TLS.
func listenTLS(t *testing.T, files identity.Files) (*member, string) {
	t.Helper()
	config, err := identity.ServerTLS(files, "test", identity.Agent)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return memberOn(t, l, grpc.Creds(credentials.NewTLS(config))), l.Addr().String()
}

func memberOn(t *testing.T, l net.Listener, options ...grpc.ServerOption) *member {
	m := &member{
		server: grpc.NewServer(options...), stopped: make(chan struct{}),
		cluster: clusterA, epoch: 1, heartbeat: 50 * time.Millisecond, changed: make(chan struct{}),
	}
	v1.RegisterAgentServiceServer(m.server, m)
	go func() { defer close(m.stopped); _ = m.server.Serve(l) }()
	t.Cleanup(m.stop)
	return m
}

// wait polls in real time.
func wait(t *testing.T, what string, holds func() bool) {
	t.Helper()
	await.True(t, 20*time.Second, what, holds)
}

func TestMembersAreReachedByTLSAndOnlyTheClustersOwn(t *testing.T) {
	ours, theirs := authority(t), authority(t)
	m, address := listenTLS(t, issuedBy(t, ours, "member", "m1"))
	impostor, other := listenTLS(t, issuedBy(t, theirs, "member", "m1"))
	r := newFixture(t, "imap")
	r.cfg.Dial, r.cfg.Members, r.cfg.TLS = nil, []string{address, other}, issuedBy(t, ours, "agent", "node-1")
	m.sendSet(set(7, "imap", serving))
	impostor.sendSet(set(99))
	r.start()
	wait(t, "imap serves", func() bool {
		h := m.last()
		return len(h.GetReports()) == 1 && h.GetReports()[0].GetState() == isServing
	})
	r.stop()
	r.cfg.Members = []string{other}
	r.startLogged().awaitLine(t, other)
	if len(impostor.receivedHellos()) != 0 {
		t.Fatal("said hello to a member of another authority")
	}
}

// startLogged starts the agent, and returns its log.
func (r *fixture) startLogged() *text {
	log := new(text)
	r.cfg.Logger = slog.New(slog.NewTextHandler(log, nil))
	r.start()
	return log
}

func (l *text) awaitLine(t *testing.T, part string) {
	t.Helper()
	wait(t, "the log has "+part, func() bool { return strings.Contains(l.contents(), part) })
}

func TestARevokedMemberIsRefusedAlsoAfterARestart(t *testing.T) {
	ours := authority(t)
	m, address := listenTLS(t, issuedBy(t, ours, "member", "m1"))
	thief, stolen := listenTLS(t, issuedBy(t, ours, "member", "m2"))
	r := newFixture(t, "imap")
	r.cfg.Dial, r.cfg.Members, r.cfg.TLS = nil, []string{stolen}, issuedBy(t, ours, "agent", "node-1")
	r.start()
	wait(t, "a session before the revocation", func() bool { return thief.count() > 0 })
	r.stop()

	m.with(func() {
		m.members, m.revoked = []string{address, stolen}, []*v1.Revocation{{Party: "member/m2", RevokeTime: timestamppb.Now()}}
	})
	r.cfg.Members = []string{address}
	log := r.startLogged()
	wait(t, "the agent knows the revocation", func() bool {
		stored, _ := setfile.Read(filepath.Join(r.cfg.Dir, setfile.Name))
		return len(stored.Welcome.GetRevokedMembers()) > 0
	})
	m.stop()
	log.awaitLine(t, identity.ErrRevoked.Error())
	r.stop()
	r.startLogged().awaitLine(t, identity.ErrRevoked.Error())
}

func TestTheBuiltinDriverServesOnRealSockets(t *testing.T) {
	ours := authority(t)
	m, address := listenTLS(t, issuedBy(t, ours, "member", "m1"))
	services := []string{"imap", "jmap", "webdav", "smtp-inbound", "smtp-outbound"}
	cfg := newFixture(t).cfg
	cfg.Dial, cfg.Probe, cfg.Drivers = nil, nil, nil
	cfg.Members, cfg.TLS = []string{address}, issuedBy(t, ours, "agent", "node-1")
	d := &filev1.DaemonConfig{Name: "mail", Driver: DriverBuiltin}
	cfg.Daemons = append(cfg.Daemons, d)
	var wants []any
	for _, s := range services {
		port := loopback.Range(t, 1)
		d.Services = append(d.Services, &filev1.ServiceConfig{Name: s, Endpoints: []*filev1.EndpointConfig{{Host: "127.0.0.1", Port: uint32(port)}}})
		wants = append(wants, s, serving)
	}
	a, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- a.Run(ctx) }()
	defer func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	}()
	all := func(state v1.ServiceState, generation uint64) func() bool {
		return func() bool {
			h := m.last()
			for _, r := range h.GetReports() {
				if r.GetState() != state {
					return false
				}
			}
			return h.GetGeneration() == generation && len(h.GetReports()) == len(services)
		}
	}
	m.sendSet(set(7, wants...))
	wait(t, "everything serves", all(isServing, 7))
	m.sendSet(set(8))
	wait(t, "nothing runs", all(isStopped, 8))
	m.sendSet(set(9, wants...))
	wait(t, "everything serves again", all(isServing, 9))
}
