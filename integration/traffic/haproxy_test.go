package traffic

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	"roster/proto/reasons"
)

// ready returns the status of the agent's answer for cloud balancers.
func (n *node) ready(t *testing.T, service string) int {
	t.Helper()
	answer, err := http.Get("http://" + n.host.Address + ":7410/ready/" + service)
	must(t, err)
	_ = answer.Body.Close()
	return answer.StatusCode
}

func TestHAProxyLeavesOutADovecotWithoutItsStore(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	s := newFixture(t)
	if s == nil {
		return
	}
	first, sick, _ := s.add("a"), s.add("a"), s.add("a")
	s.apply("unified", "{name: all, services: [imap], all: true}")
	proxy := haproxy.Follow(t, s.Background, haproxy.NoRetries, haproxy.NoHeader, "--bind", netns.Hub)
	proxy.Await("imap", "mail-1", "mail-2", "mail-3")
	work := repeat(t, time.Second/20, useIMAP)

	first.Stop()
	first.Start()
	cluster.HoldsFor(t, 2*time.Second, "HAProxy keeps the node whose agent restarts", func() error { return proxy.Sends("imap", "mail-1", "mail-2", "mail-3") })
	work.none(t, "while an agent restarted")

	open := logIn(t, sick.host.Address+":143")

	fix, began := sick.loseStore(t), time.Now()
	proxy.Await("imap", "mail-1", "mail-3")
	if failed, _ := work.take(t, 8); len(failed) > 0 {
		t.Logf("%d operations failed; the last began %v after the fault, with a check every %v",
			len(failed), slices.MaxFunc(failed, time.Time.Compare).Sub(began).Round(time.Second/10), checkEvery)
	}
	work.none(t, "after HAProxy had noticed")
	if got := [2]int{first.ready(t, "imap"), sick.ready(t, "imap")}; got != [2]int{http.StatusOK, http.StatusServiceUnavailable} {
		t.Errorf("a healthy and a sick node answer %v", got)
	}
	s.Until(bound, "status names the node", func(status *cluster.Status) error {
		if !status.Sentences.Include(reasons.GetsNoClients, "mail-2", "imap") || status.State == "ok" {
			return fmt.Errorf("the state is %s: %s", status.State, status.Sentences)
		}
		return nil
	})

	if err := open.AwaitEnd(); !errors.Is(err, testmail.ErrGoodbye) {
		t.Errorf("the session on the sick node got no goodbye: %v", err)
	}
	t.Logf("the session on the sick node ended %v after the fault", time.Since(began).Round(time.Second))

	s.Members[0].Stop()
	proxy.Await("imap", "mail-1", "mail-2", "mail-3")
	s.Members[0].Start()
	proxy.Await("imap", "mail-1", "mail-3")
	fix()
	proxy.Await("imap", "mail-1", "mail-2", "mail-3")
	_, _ = work.take(t, 8) // these may have begun earlier
	work.none(t, "after the store came back")
	if n := proxy.Reloads(); n > 0 {
		t.Errorf("HAProxy was reloaded %d times", n)
	}

	s.add("a")
	proxy.Await("imap", "mail-1", "mail-2", "mail-3", "mail-4")
	work.none(t, "while a node was added")
}

func TestHAProxyPrefersItsRegionAndEndsTheSessionsOfADeadNode(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	s := newFixture(t)
	if s == nil {
		return
	}
	_, near := s.add("a"), s.add("b")
	s.apply("unified", "{name: all, services: [imap, smtp-inbound, jmap, webdav], all: true}")
	proxy := haproxy.Follow(t, s.Background, haproxy.AsRendered, haproxy.NoHeader, "--bind", netns.Hub, "--region", "b", "--https-cert", s.httpsCert(), plainToNodes)
	for _, service := range []string{"imap", "smtp-inbound", "jmap", "webdav"} {
		proxy.Await(service, "mail-1", "mail-2")
	}
	must(t, useAll(t.Context()))
	connect := func(want string) *testmail.IMAP {
		conn, err := testmail.Dialer{Limit: bound}.IMAP(imapFront)
		must(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		if got, err := proxy.Server(conn.LocalAddr()); got != want {
			t.Errorf("a client is on %q, not on %s: %v", got, want, err)
		}
		return conn
	}
	quiet, talking := connect("mail-2"), connect("mail-2")

	near.host.Run("nft", "add table inet dead; add chain inet dead in { type filter hook input priority 0; policy drop; }")
	began := time.Now()
	must(t, talking.WriteLine("a NOOP"))
	for _, conn := range []*testmail.IMAP{quiet, talking} {
		if _, err := io.Copy(io.Discard, conn); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("a session on the dead node hangs: %v", err)
		}
	}
	t.Logf("the sessions of the dead node ended after %v", time.Since(began).Round(time.Second/10))
	proxy.Await("imap", "mail-1")
	connect("mail-1")
}
