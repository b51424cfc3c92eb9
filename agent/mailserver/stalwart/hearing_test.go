package stalwart_test

import (
	"errors"
	"fmt"
	"testing"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart"
	"roster/agent/mailserver/stalwart/v016/hearing"
	"roster/integration/rig/loopback"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/internal/health/checkpart"
)

// startPeer runs a second process on the node's stores. The test changes the marker through it.
func (n *node) startPeer(web int) settings {
	own := settings{program.Settings{Base: "http://" + loopback.Address(web), Password: password}, n.server, n.T, ""}
	port := loopback.Ports(n.T, 1)[0]
	listener := own.create("x:NetworkListener", program.Object{"name": "peer", "protocol": "http", "useTls": true, "bind": program.Object{loopback.Address(port): true}})
	role := own.create("x:ClusterRole", program.Object{"name": "peer", "tasks": program.Object{"@type": "EnableAll"},
		"listeners": program.Object{"@type": "EnableSome", "listenerIds": program.Object{listener: true}}})
	n.byHand("STALWART_HOSTNAME=peer.example.test", "STALWART_ROLE=peer", "STALWART_RECOVERY_ADMIN=admin:"+password)
	peer := settings{program.Settings{Base: "http://" + loopback.Address(port), Password: password}, n.server, n.T, ""}
	n.eventually("the peer answers", func() error { return peer.Destroy("x:ClusterRole", role) })
	n.must(peer.Destroy("x:NetworkListener", listener)) // or the node's next process would open it too
	return peer
}

func TestADeafProcessIsReplacedOnlyInItsTurnAndIfNothingKeepsIt(t *testing.T) {
	require.Real(t)
	t.Parallel()
	for _, adopted := range []bool{false, true} {
		t.Run(fmt.Sprint("adopted=", adopted), func(t *testing.T) {
			inVersion(t, program.V016, func(t *testing.T) { testDeafProcess(t, adopted) })
		})
	}
}

func testDeafProcess(t *testing.T, adopted bool) {
	n, web := imapNode(t, func(s settings) {
		s.users("boss")
		s.update("x:Coordinator", program.Object{"@type": "Redis", "url": s.redis})
	})
	n.spec.Services[0] = claim("jmap", web) // the driver finds the API of an adopted process there
	jmapOpen := daemon.Set{"jmap": daemon.Open}
	d := n.driver()
	if adopted {
		n.byHand("STALWART_HOSTNAME="+n.config.GetHostname(), "STALWART_RECOVERY_ADMIN=admin:"+password)
		n.eventually("it can be adopted", func() error {
			if !n.observe(d).Adoptable {
				return errors.New("it does not listen")
			}
			return nil
		})
	}
	stalwart.ShortenHearing(d)
	n.set(d, jmapOpen)
	n.works(d)
	peer, first := n.startPeer(web), n.observe(d).PID

	err := n.try(d, checkpart.Hearing, checkpart.Attempt{Observes: true})
	if id, _ := peer.Find("x:Account", "roster-hearing"); id != "" || !errors.Is(err, checkpart.ErrNotTried) {
		t.Fatalf("an observing agent gets %v, and the marker is %q", err, id)
	}
	changes, frozen, hold := 0, false, ""
	attempt := checkpart.Attempt{MayReplace: func() bool { return !frozen }, RepairRefusal: func() string { return hold }}
	await := func(want error) {
		n.eventually(fmt.Sprint("hearing gives ", want), func() error {
			id, _ := peer.Find("x:Account", "roster-hearing")
			changes++
			written := peer.Update("x:Account", id, program.Object{"description": fmt.Sprint("Roster's check, changed by peer ", changes)})
			if err := n.try(d, checkpart.Hearing, attempt); !errors.Is(err, want) {
				return errors.Join(errors.New("another result"), err, written)
			}
			return nil
		})
	}
	stays := func(when string) {
		if n.set(d, jmapOpen); n.observe(d).PID != first || n.observe(d).Unfinished {
			t.Fatalf("%s, the process is replaced", when)
		}
	}
	await(nil)
	stays("while it hears")

	none := program.Object{"@type": "DisableAll"}
	turn := peer.create("x:ClusterRole", program.Object{"name": "roster-replacing", "description": "peer", "tasks": none, "listeners": none})
	n.loseSubscriptions()
	for range 20 { // an earlier change may still arrive
		await(hearing.ErrDeaf)
	}
	stays("in another node's turn")
	if err := n.try(n.open(), checkpart.Hearing, checkpart.Attempt{}); !errors.Is(err, hearing.ErrDeaf) {
		t.Errorf("a new agent gets %v", err)
	}
	peer.update("x:Coordinator", program.Object{"@type": "Nats", "addresses": program.Object{"127.0.0.1:1": true}})
	n.must(peer.Destroy("x:ClusterRole", turn))
	for range 5 {
		await(hearing.ErrDeaf)
	}
	stays("with NATS, while no peer hears")
	peer.update("x:Coordinator", program.Object{"@type": "Redis", "url": "redis://" + loopback.Address(n.stores.Redis)})
	awaitTurn := func() {
		n.eventually("the driver asks for a Set", func() error {
			if await(hearing.ErrDeaf); !n.observe(d).Unfinished {
				return errors.New("it does not")
			}
			return nil
		})
	}
	awaitTurn()
	frozen = true
	stays("under a freeze")
	frozen, hold = false, "safe mode"
	stays("while the members hold repairs")

	hold = ""
	n.set(d, jmapOpen)
	if n.modes(d, jmapOpen).PID == first {
		t.Fatal("the deaf process stays")
	}
	if notice(n.observe(d), hearing.NoticeReplaced).GetHappenTime() == nil {
		t.Error("the replacement leaves no notice")
	}
	if err := n.try(d, checkpart.Hearing, attempt); err == nil || checkpart.Skipped(err) {
		t.Errorf("before the new process has heard: %v", err)
	}
	n.eventually("the turn ends", func() error {
		await(nil)
		if id, _ := peer.Find("x:ClusterRole", "roster-replacing"); id != "" {
			return errors.New("its role exists")
		}
		return nil
	})
}
