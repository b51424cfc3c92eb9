package traffic

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/integration/cluster"
	"roster/integration/daemons"
	"roster/integration/haproxy"
	"roster/integration/netns"
	"roster/integration/require"
)

// freeze stops all processes of a host. Its kernel still accepts connections.
func (n *node) freeze() (thaw func()) {
	signal := func(s syscall.Signal) {
		for _, id := range n.host.Processes() {
			_ = syscall.Kill(id, s) // it may have ended
		}
	}
	signal(syscall.SIGSTOP)
	signal(syscall.SIGSTOP) // for those that began meanwhile
	return func() { signal(syscall.SIGCONT) }
}

// sessionOn returns an IMAP session that the balancer has sent to a node.
func sessionOn(t *testing.T, proxy *haproxy.Proxy, node string) (conn net.Conn) {
	t.Helper()
	cluster.Until(t, bound, "a session is on "+node, func() (err error) {
		if conn, err = net.Dial("tcp", imapFront); err != nil {
			return err
		}
		t.Cleanup(func(c net.Conn) func() { return func() { _ = c.Close() } }(conn))
		must(t, conn.SetDeadline(time.Now().Add(bound)))
		must(t, command(conn, "LOGIN ben "+daemons.Password))
		if got, err := proxy.Server(conn.LocalAddr()); got != node {
			return errors.Join(err, fmt.Errorf("it is on %s", got))
		}
		return nil
	})
	return conn
}

// command sends an IMAP command, and waits for its OK.
func command(conn net.Conn, text string) error {
	_, err := fmt.Fprintf(conn, "a %s\r\n", text)
	in := bufio.NewReader(conn)
	for line := ""; err == nil && !strings.HasPrefix(line, "a OK"); {
		line, err = in.ReadString('\n')
	}
	return err
}

func TestHAProxyLeavesAFrozenHostAndKeepsTheSessionsOfADrain(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	s := newSite(t)
	if s == nil {
		return
	}
	_, frozen, _ := s.add("a"), s.add("a"), s.add("a")
	s.apply("unified", "{name: all, services: [imap], all: true}")
	proxy := haproxy.Follow(t, s.Background, haproxy.AsRendered, "--bind", netns.Hub)
	proxy.Await("imap", "mail-1", "mail-2", "mail-3")
	hangs, drains := sessionOn(t, proxy, "mail-2"), sessionOn(t, proxy, "mail-3")
	s.CLI("node", "drain", "mail-3").OK(t)
	proxy.Await("imap", "mail-1", "mail-2")
	work := repeat(t, time.Second/20, useIMAP)

	thaw, began := frozen.freeze(), time.Now()
	if _, err := io.Copy(io.Discard, hangs); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("a session on the frozen host hangs: %v", err)
	}
	t.Logf("the session on the frozen host ended after %v", time.Since(began).Round(time.Second/10))
	proxy.Await("imap", "mail-1")
	if failed, _ := work.take(t, 8); len(failed) > 0 {
		t.Logf("%d operations failed; the last began %v after the fault", len(failed), slices.MaxFunc(failed, time.Time.Compare).Sub(began).Round(time.Second/10))
	}
	work.none(t, "after HAProxy had noticed")
	if err := command(drains, "NOOP"); err != nil {
		t.Errorf("the session on the node that drains: %v", err)
	}
	thaw()
	proxy.Await("imap", "mail-1", "mail-2")
}

// A server that greets later than the check allows stands for an overload of all nodes.
func TestHAProxyServesWhileAllNodesFailItsCheck(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	s := newSite(t)
	if s == nil {
		return
	}
	only := s.add("a")
	s.apply("unified", "{name: all, services: [imap], all: true}")
	proxy := haproxy.Follow(t, s.Background, haproxy.AsRendered, "--bind", netns.Hub)
	proxy.Await("imap", "mail-1")
	thaw := only.freeze()
	proxy.Await("imap")
	conn, err := net.Dial("tcp", imapFront)
	must(t, err)
	defer func() { _ = conn.Close() }()
	cluster.Until(t, bound, "the client waits for the node", func() error {
		if got, err := proxy.Server(conn.LocalAddr()); got != "mail-1" {
			return errors.Join(err, fmt.Errorf("it is on %q", got))
		}
		return nil
	})
	thaw()
	must(t, conn.SetDeadline(time.Now().Add(bound)))
	must(t, command(conn, "LOGIN ben "+daemons.Password))
}
