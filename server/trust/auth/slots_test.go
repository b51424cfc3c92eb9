package auth

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"

	"roster/client/identity"
)

// An operator must be able to work while thousands of agents reconnect.
func TestAnOperatorsHandshakeDoesNotWaitForThoseOfAgents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		authority, err := identity.NewAuthority("c", 0)
		if err != nil {
			t.Fatal(err)
		}
		server, err := identity.ServerTLS(certificate(t, authority, identity.Member), "c")
		if err != nil {
			t.Fatal(err)
		}
		creds := Credentials(server, slog.New(slog.DiscardHandler), nil)
		agent, operator := clientOf(t, certificate(t, authority, identity.Agent)), clientOf(t, certificate(t, authority, identity.Operator))

		all := handshakeSlots.free
		for range all {
			handshakeSlots.acquire(notAgent)
		}
		callers := []string{"agent 1", "agent 2", "operator", "agent 3", "agent 4"}
		answered, served := make(chan string, len(callers)), make(chan error, len(callers))
		for _, caller := range callers {
			near, far := net.Pipe()
			config := agent
			if caller == "operator" {
				config = operator
			}
			go func() {
				conn := tls.Client(near, config)
				_, _ = conn.Read(make([]byte, 1)) // until the server closes it
				_ = conn.Close()
			}()
			go func() {
				defer far.Close()
				_, _, err := creds.ServerHandshake(&answeringConn{far, sync.OnceFunc(func() { answered <- caller })})
				served <- err
			}()
			synctest.Wait() // it waits for a slot
		}
		handshakeSlots.release()
		for range callers {
			if err := <-served; err != nil {
				t.Error(err)
			}
		}
		for range all - 1 {
			handshakeSlots.release()
		}
		for _, want := range []string{"operator", "agent 4", "agent 3", "agent 2", "agent 1"} {
			if got := <-answered; got != want {
				t.Errorf("%s was answered before %s", got, want)
			}
		}
	})
}

// answeringConn calls answers before each write.
type answeringConn struct {
	net.Conn
	answers func()
}

func (c *answeringConn) Write(p []byte) (int, error) {
	c.answers()
	return c.Conn.Write(p)
}

func TestAnAgentThatWaitsTooLongForASlotGetsNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s slots
		if s.acquire(newAgent) {
			t.Error("it got a slot, and there is none")
		}
		if s.release(); s.free != 1 {
			t.Error("the next free slot went to an agent that has gone")
		}
	})
}

func certificate(t *testing.T, a *identity.Authority, role identity.Role) identity.Files {
	t.Helper()
	dir := t.TempDir()
	f := identity.Files{CA: filepath.Join(dir, "ca"), Cert: filepath.Join(dir, "cert"), Key: filepath.Join(dir, "key")}
	issued, err := a.Issue(role, "x", identity.Issue{})
	if err == nil {
		err = errors.Join(issued.Save(f.Cert, f.Key), os.WriteFile(f.CA, a.CAPEM(), 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func clientOf(t *testing.T, f identity.Files) *tls.Config {
	t.Helper()
	config, err := identity.ClientTLS(f, "c")
	if err != nil {
		t.Fatal(err)
	}
	config.NextProtos = []string{"h2"}
	return config
}
