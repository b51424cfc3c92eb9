package agent

import (
	"bytes"
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/client/identity"
)

// text is a log buffer that tests can read while it is written.
type text struct {
	mu  sync.Mutex
	all bytes.Buffer
}

func (l *text) Write(p []byte) (int, error) { l.mu.Lock(); defer l.mu.Unlock(); return l.all.Write(p) }
func (l *text) contents() string            { l.mu.Lock(); defer l.mu.Unlock(); return l.all.String() }

func TestAMemberDialledInTheWrongWayIsLoggedWithTheFixForTheConfig(t *testing.T) {
	ours := authority(t)
	files := issuedBy(t, ours, "member", "m1")
	_, secure := listenTLS(t, files)
	config, err := identity.ServerTLS(files, "test", identity.Member)
	if err != nil {
		t.Fatal(err)
	}
	raft, err := tls.Listen("tcp", "127.0.0.1:0", config)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = raft.Close() }()
	go func() {
		for {
			conn, err := raft.Accept()
			if err != nil {
				return
			}
			_ = conn.(*tls.Conn).HandshakeContext(context.Background())
			_ = conn.Close()
		}
	}()
	plain, plainAddress := listenPlain(t)
	defer plain.stop()
	for _, tt := range []struct {
		name, address, want string
		tls                 bool
	}{
		{"plain to TLS", secure, "the member asks for certificates: add `tls:`", false},
		{"TLS to plain", plainAddress, "the member runs without certificates: take `tls:` out", true},
		{"plain to a raft port", raft.Addr().String(), "that is a member's raft port: use its API address", false},
		{"TLS to a raft port", raft.Addr().String(), "that is a member's raft port: use its API address", true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := newFixture(t, "imap")
			log := &text{}
			r.cfg.Dial, r.cfg.Members = nil, []string{tt.address}
			r.cfg.Logger = slog.New(slog.NewTextHandler(log, nil))
			if tt.tls {
				r.cfg.TLS = issuedBy(t, ours, "agent", "node-1")
			}
			r.start()
			wait(t, "it is told", func() bool { return strings.Contains(log.contents(), "member "+tt.address+": "+tt.want) })
			if strings.Contains(log.contents(), "rpc error") {
				t.Fatal(log.contents())
			}
		})
	}
}

// listenPlain returns a member on a real socket, without certificates.
func listenPlain(t *testing.T) (*member, string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return memberOn(t, l), l.Addr().String()
}

func TestTheLogHasTheMembersMessageWithoutGRPCText(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap")
		log := &text{}
		r.cfg.Logger = slog.New(slog.NewTextHandler(log, nil))
		r.net.member(t, "127.0.0.1:1").refuse = status.Error(codes.AlreadyExists, "node-1 is in use")
		r.start()
		r.waitFor("it is told", func() bool { return strings.Contains(log.contents(), "member 127.0.0.1:1: node-1 is in use") })
		if output := log.contents(); strings.Contains(output, "rpc error") || strings.Contains(output, "desc =") {
			t.Fatal(output)
		}
	})
}
