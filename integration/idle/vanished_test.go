package idle

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
)

// beginCommand sends half a command, so the connection looks like one whose client awaits an answer.
func beginCommand(t *testing.T, from *netns.Host, to cluster.Node) (net.Conn, *bufio.Reader) {
	t.Helper()
	conn, err := from.Dial(net.JoinHostPort(to.Host, "143"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	_ = conn.(*net.TCPConn).SetKeepAlive(false)
	in := bufio.NewReader(conn)
	if _, err := fmt.Fprint(conn, "a LOGIN ann ", accounts.Password, "\r\n"); err != nil {
		t.Fatal(err)
	}
	awaitLine(t, in, "a OK")
	answered := time.Now()
	await.True(t, bound, "the kernel's clock has ticked, so that it can tell who was last", func() bool {
		return time.Since(answered) > 20*time.Millisecond
	})
	if _, err := fmt.Fprint(conn, "b NO"); err != nil {
		t.Fatal(err)
	}
	return conn, in
}

func awaitLine(t *testing.T, in *bufio.Reader, prefix string) {
	t.Helper()
	for {
		line, err := in.ReadString('\n')
		if err != nil {
			t.Fatalf("no line %q: %v", prefix, err)
		}
		if strings.HasPrefix(line, prefix) {
			return
		}
	}
}

// No drain here may need its whole hour.
func TestAVanishedClientHoldsNoDrainAndALiveOneIsNotCut(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	t.Parallel()
	c := site.Enter(t, cluster.Options{Members: 1, Heartbeat: time.Second / 2})
	if c == nil {
		return
	}
	ofForgotten, ofSilent, ofLive := gatedDovecot(c, "forgotten"), gatedDovecot(c, "silent"), gatedDovecot(c, "live")
	c.Populate(ofForgotten, ofSilent, ofLive, gatedDovecot(c, "stays"))
	c.CLI("topology", "apply", "--yes", "-f", c.File("all.yaml", `name: all
policy: {drain_delay: 0s, max_moving: 100%}
services: [{name: imap, floor: 1, drain_idle: 3s, drain_timeout: 1h}]
pools: [{name: imap, services: [imap], all: true}]
`)).OK(t)
	c.Settled(bound, "all")

	// This client gives its connection up during a cut, so the server never learns of that.
	clients := c.Network.Host()
	forgotten, _ := beginCommand(t, clients, ofForgotten)
	mend := c.Hosts["forgotten"].Refuse("", clients)
	_ = forgotten.(*net.TCPConn).SetLinger(0)
	_ = forgotten.Close()
	beginCommand(t, clients, ofSilent)
	c.Hosts["silent"].Refuse("", clients)
	live, answers := beginCommand(t, clients, ofLive)
	mend()

	began := time.Now()
	for _, id := range []string{"live", "forgotten", "silent"} {
		c.CLI("node", "drain", id).OK(t)
	}
	awaitDrain := func(id string) {
		wait := c.Background("drain-"+id, "node", "drain", id, "--wait")
		await.True(t, bound, "the drain of "+id+" ends", func() bool { return !wait.Running() })
		if wait.ExitCode() != 0 {
			t.Fatal(wait.Output())
		}
		t.Logf("the drain of %s ended after %v", id, time.Since(began).Round(time.Second))
	}
	awaitDrain("forgotten")
	awaitDrain("silent")
	_, _ = fmt.Fprint(live, "OP\r\n")
	awaitLine(t, answers, "b OK")
	awaitDrain("live")
}
