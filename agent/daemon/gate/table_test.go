package gate

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"roster/agent/daemon"
	"roster/agent/host/hosttool"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
)

func TestALostTableIsSeenAndRestored(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	h := newHost(t, network)
	table := Open(h.dir, []string{"dovecot", "postfix"})
	dovecot, _ := h.daemon(table, "dovecot", service("imap", at(143), at(993)), service("pop3", at(110)))
	postfix, _ := h.daemon(table, "postfix", service("smtp", at(25)), service("submission", at(587)))
	h.set(dovecot, daemon.Set{"imap": daemon.Open, "pop3": daemon.Closed})
	h.set(postfix, daemon.Set{"smtp": daemon.Closed, "submission": daemon.Open})
	for _, damage := range [][]string{
		{"nft", "flush", "ruleset"},
		{"nft", "delete", "table", "inet", table.name},
		{"nft", "flush", "chain", "inet", table.name, "incoming"},
		{"nft", "flush", "set", "inet", table.name, "closed_ipv4"},
		{"nft", "add", "element", "inet", table.name, "closed", "{ 143 }"},
	} {
		t.Run(damage[1]+" "+damage[2], func(t *testing.T) {
			h := host{t, h.client, h.dir}
			h.run(damage...)
			seen, err := dovecot.Observe(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if seen.Services["imap"].Mode == daemon.Open && seen.Services["pop3"].Mode == daemon.Closed && !seen.Unfinished {
				t.Error("the driver does not see the damage")
			}
			h.set(dovecot, daemon.Set{"imap": daemon.Open, "pop3": daemon.Closed})
			h.set(postfix, daemon.Set{"smtp": daemon.Closed, "submission": daemon.Open})
			h.accepts(at(143), at(587))
			h.refuses(at(110), at(25))
		})
	}

	// Set of one daemon restores the whole table, and so does a boot.
	h.run("nft", "flush", "ruleset")
	h.set(dovecot, daemon.Set{"imap": daemon.Open, "pop3": daemon.Closed})
	h.refuses(at(110), at(25))
	h.run("nft", "flush", "ruleset")
	h.accepts(at(110), at(25))
	h.run("nft", "-f", filepath.Join(h.dir, "gate.nft"))
	h.accepts(at(143), at(587))
	h.refuses(at(110), at(25))

	// A new agent still knows the closed addresses, and removes those of a daemon
	// that is no longer in its config.
	dovecot, _ = h.daemon(Open(h.dir, []string{"dovecot"}), "dovecot", service("imap", at(143)), service("pop3", at(110)))
	h.set(dovecot, daemon.Set{"imap": daemon.Open, "pop3": daemon.Closed})
	h.refuses(at(110))
	h.accepts(at(25))
}

func TestWhatHasLeftTheConfigIsOpened(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	h := newHost(t, network)
	table := Open(h.dir, []string{"dovecot", "postfix"})
	dovecot, imap := h.daemon(table, "dovecot", service("imap", at(143)), service("pop3", at(110)), service("managesieve", at(4190)))
	postfix, _ := h.daemon(table, "postfix", service("smtp", at(25)))
	h.set(dovecot, daemon.Set{"imap": daemon.Open, "pop3": daemon.Closed, "managesieve": daemon.Closed})
	h.set(postfix, daemon.Set{"smtp": daemon.Closed})
	left := imap.spec.Services[:2] // without managesieve, and without postfix
	for _, s := range left {
		s.Daemon = "dovecot"
	}
	if err := Open(h.dir, []string{"dovecot"}).Forget(t.Context(), left); err != nil {
		t.Fatal(err)
	}
	h.accepts(at(143), at(4190), at(25))
	h.refuses(at(110))
}

// While the table is missing, a load balancer may send clients to a service
// that is not wanted.
func TestSessionsThatBeganWithoutTheTableLiveOn(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	h := newHost(t, network)
	d, _ := h.daemon(Open(h.dir, []string{"mail"}), "mail", service("imap", at(143)), service("smtp", at(25)))
	h.set(d, daemon.Set{"imap": daemon.Open, "smtp": daemon.Open})
	before := h.session(at(25))
	want := daemon.Set{"imap": daemon.Open, "smtp": daemon.Absent}
	h.set(d, want)
	before.dies()
	h.run("nft", "flush", "ruleset")
	meanwhile := h.session(at(25))
	h.set(d, want)
	h.refuses(at(25))
	meanwhile.lives()
}

func TestDaemonsWithOnePortAtTwoAddressesAreApart(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	h := newHost(t, network)
	h.run("ip", "address", "add", "10.77.0.2/24", "dev", "hub")
	table := Open(h.dir, []string{"one", "two"})
	one, _ := h.daemon(table, "one", service("smtp", at(25)))
	two, _ := h.daemon(table, "two", service("smtp", "10.77.0.2:25"))
	h.set(one, daemon.Set{"smtp": daemon.Open})
	h.set(two, daemon.Set{"smtp": daemon.Closed})
	h.accepts(at(25))
	h.refuses("10.77.0.2:25")
	h.set(two, daemon.Set{"smtp": daemon.Open})
	h.set(one, daemon.Set{"smtp": daemon.Closed})
	h.accepts("10.77.0.2:25")
	h.refuses(at(25))
}

func TestTwoAgentsInOneNetworkHaveTablesOfTheirOwn(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	h := newHost(t, network)
	other := newHost(t, network)
	one, _ := h.daemon(Open(h.dir, []string{"mail"}), "mail", service("imap", at(143)))
	two, _ := other.daemon(Open(other.dir, []string{"mail"}), "mail", service("smtp", at(25)))
	h.set(one, daemon.Set{"imap": daemon.Closed})
	h.set(two, daemon.Set{"smtp": daemon.Closed})
	h.refuses(at(143), at(25))
	for range 2 { // the second call finds nothing to remove
		if err := Remove(t.Context(), h.dir); err != nil {
			t.Fatal(err)
		}
	}
	h.accepts(at(143))
	h.refuses(at(25))
	if _, err := os.Stat(filepath.Join(h.dir, "gate.nft")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the file is still there: %v", err)
	}
}

func TestTheUnitLoadsTheTableOfTheUsualFolder(t *testing.T) {
	unit, err := os.ReadFile("../../../scripts/packages/units/roster-gate.service")
	if err != nil {
		t.Fatal(err)
	}
	if table := Open("/var/lib/roster/agent"+"/", nil); table.name != hosttool.UsualNftTable || !strings.Contains(string(unit), "nft -f "+table.file+"\n") {
		t.Errorf("the unit does not load %s, with the table %s", table.file, table.name)
	}
}

func TestPublishedPortsOfContainersAreClosed(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	h := newHost(t, network)
	container := network.Host()
	h.run("sysctl", "-q", "-w", "net.ipv4.ip_forward=1")
	h.run("nft", "add table ip published; "+
		"add chain ip published to { type nat hook prerouting priority dstnat; }; "+
		"add rule ip published to tcp dport 143 dnat to "+container.Address+":1430; "+
		"add chain ip published from { type nat hook postrouting priority srcnat; }; "+
		"add rule ip published from ip daddr "+container.Address+" masquerade")
	// The inner driver's daemon also listens in the container.
	d, inner := h.daemon(Open(h.dir, []string{"mail"}), "mail", service("imap", at(143)))
	err := container.Do(func() error {
		port, err := net.Listen("tcp", ":1430")
		if err == nil {
			inner.open = append(inner.open, port)
			inner.wait.Go(func() { inner.serve(port) })
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	h.set(d, daemon.Set{"imap": daemon.Open})
	open := h.session(at(143))
	h.set(d, daemon.Set{"imap": daemon.Closed})
	h.refuses(at(143))
	open.lives()
}

func TestNoConnectionIsLostWhileTheTableIsReplaced(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	h := newHost(t, network)
	d, _ := h.daemon(Open(h.dir, []string{"mail"}), "mail",
		service("imap", at(143)), service("smtp", at(25)), service("pop3", at(110)))
	h.set(d, daemon.Set{"imap": daemon.Open, "smtp": daemon.Closed})
	var done atomic.Bool
	var clients sync.WaitGroup
	var accepted, refused atomic.Int64
	for range 2 {
		clients.Go(func() {
			for !done.Load() {
				conn, err := h.client.Dial(at(143))
				if err != nil {
					t.Errorf("the open port: %v", err)
					return
				}
				_ = conn.Close()
				accepted.Add(1)
				if _, err = h.client.Dial(at(25)); !errors.Is(err, syscall.ECONNREFUSED) {
					t.Errorf("the closed port: %v", err)
					return
				}
				refused.Add(1)
			}
		})
	}
	for i := range 60 {
		h.set(d, daemon.Set{"imap": daemon.Open, "smtp": daemon.Closed, "pop3": daemon.Mode(1 + i%2)})
	}
	done.Store(true)
	clients.Wait()
	t.Logf("%d accepted, %d refused", accepted.Load(), refused.Load())
}
