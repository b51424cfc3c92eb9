package platform

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
)

func TestHAProxyLeavesAFrozenHostAndKeepsTheSessionsOfADrain(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := start(t, platform.Options{Hosts: 3})
	if p == nil {
		return
	}
	frozen, drained := p.Hosts[1], p.Hosts[2]
	hangs, drains := p.sessionOn(p.Balancer, netns.Hub, frozen), p.sessionOn(p.Balancer, netns.Hub, drained)
	p.CLI("node", "drain", drained.Name).OK(t)
	p.Balancer.Await("imap", "mail-1", "mail-2")

	thaw, began := platform.Frozen(frozen), time.Now()
	if _, err := io.Copy(io.Discard, hangs); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("a session on the frozen host hangs: %v", err)
	}
	t.Logf("the session on the frozen host ended after %v", time.Since(began).Round(time.Second/10))
	p.Balancer.Await("imap", "mail-1")
	for range 20 {
		p.Must(p.Client().Read(p.NextUser()))
	}
	if err := drains.Do("NOOP"); err != nil {
		t.Errorf("the session on the node that drains: %v", err)
	}
	thaw()
	p.Balancer.Await("imap", "mail-1", "mail-2")
}

// A server that greets later than the check allows stands for an overload of all nodes.
func TestHAProxyServesWhileAllNodesFailItsCheck(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := start(t, platform.Options{Hosts: 1})
	if p == nil {
		return
	}
	thaw := platform.Frozen(p.Hosts[0])
	p.Balancer.Await("imap")
	conn, err := testmail.Dialer{Patience: platform.Bound}.Open(netns.Hub + ":143")
	p.Must(err)
	defer func() { _ = conn.Close() }()
	cluster.Until(t, platform.Bound, "the client waits for the node", func() error {
		if got, err := p.Balancer.Server(conn.LocalAddr()); got != "mail-1" {
			return errors.Join(err, fmt.Errorf("it is on %q", got))
		}
		return nil
	})
	thaw()
	session, err := conn.IMAP()
	p.Must(err)
	p.Must(session.Do("STARTTLS"))
}

func TestAnUploadOutlivesADaemonThatStopsReading(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := start(t, platform.Options{})
	if p == nil {
		return
	}
	slow := p.Hosts[0]
	session := p.sessionOn(p.Balancer, netns.Hub, slow)
	thaw := time.AfterFunc(20*time.Second, platform.Hangs("dovecot/imap[^-]")(slow))
	mail := "Subject: large\r\n\r\n" + strings.Repeat("more than all buffers hold\r\n", 1<<20)
	p.Must(session.Append(mail))
	if thaw.Stop() {
		t.Error("the daemon never stopped reading")
	}
}
