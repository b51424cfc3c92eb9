package users

import (
	"net"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
)

// nfsDemand is small, since each system call of a guest is slow.
var nfsDemand = demand{users: 24, idlers: 12, pause: time.Second, most: 10}

// onNFS runs a test for each format of mailboxes.
func onNFS(t *testing.T, test func(*fixture, []*guest, *powerSwitch)) {
	require.Debian(t)
	root := systemd.Install(t, "bookworm", guestPackages)
	for _, format := range []string{"maildir", "mdbox"} {
		t.Run(format, func(t *testing.T) {
			if s := newFixture(t, nfsDemand); s != nil {
				guests, power := s.addGuests(root, format)
				test(s, guests, power)
			}
		})
	}
}

// This repeats TestWithoutTheKeyTheWatcherSeesUsersOnTwoHosts on NFS. Damage depends on chance, so
// it is only printed.
func TestWithoutTheKeyUsersAreOnTwoHostsOfNFS(t *testing.T) {
	require.Soak(t)
	onNFS(t, func(s *fixture, _ []*guest, _ *powerSwitch) {
		s.apply("")
		s.balance()
		s.start(netns.Hub)
		seen := s.phase("without users", func() { s.serve(60) })
		s.stop()
		faults, extra := s.load.audit(s.nodes[0].address)
		s.t.Logf("broken sessions: %s\nfaults in mailboxes: %s\ndoubled messages: %d\ndamage in Dovecot's logs: %s",
			examples(seen.broken), examples(faults), len(extra), examples(s.damage()))
		twice := s.watcher.sightings().twice
		s.t.Logf("%d of %d users were on two hosts at once", len(twice), s.users)
		if len(twice) == 0 {
			s.t.Error("the watcher must see that")
		}
	})
}

func TestMailboxesOnNFSOutliveMovesAndLostHosts(t *testing.T) {
	require.Slow(t)
	onNFS(t, func(s *fixture, guests []*guest, power *powerSwitch) {
		s.turnOn()
		s.start(netns.Hub)
		s.planned("a node is cut off from the members", func() { s.cutOff(s.nodes[1]) })
		if calls := power.calls.Load(); calls != 0 {
			s.t.Fatalf("a host that answers its peers was fenced %d times", calls)
		}
		s.outage("a host freezes and wakes up", func() { s.freeze(guests[1], power) })
		// The groups return to a kernel that still has their files in its cache.
		s.draining("a drain", func() { s.drain(s.nodes[0], s.nodes[1:]...) })
		s.planned("the node returns", func() {
			s.must("node", "undrain", "mail-1")
			s.await("it has three batches", func(st status) bool { return st.groups["mail-1"] >= 24 })
		})
		s.outage("a power cut", func() { s.cutPower(s.nodes[2]) })
		s.planned("the host boots", func() {
			s.nodes[2].reboot()
			s.await("it has groups", func(st status) bool { return st.groups["mail-3"] > 0 })
			s.proxy.Await("imap", names(s.nodes)...)
		})
		s.judge()
	})
}

// cutOff drops the packets between a node and the members for a while. Its users must stay there.
func (s *fixture) cutOff(h *host) {
	s.t.Helper()
	_, port, err := net.SplitHostPort(s.Members[0].Address)
	must(s.t, err)
	s.Network.Cut(port, &netns.Host{Address: h.address})
	s.await("it is down", func(st status) bool { return st.down[h.name] })
	s.keepsItsGroups(h, 15*time.Second)
	s.everyUserWorks(s.nodes...)
	s.Network.Fix(port, &netns.Host{Address: h.address})
	s.await("it is back", func(st status) bool { return !st.down[h.name] && st.Settled })
}

// freeze stops a host for longer than its lease, while no fence works.
func (s *fixture) freeze(g *guest, power *powerSwitch) {
	s.t.Helper()
	users := s.usersOn(g.host)
	power.broken.Store(true)
	g.signal(syscall.SIGSTOP)
	s.await("its users are offline, and a fence has failed", func(st status) bool {
		return st.Offline > 0 && st.State == "floor_broken" && power.calls.Load() > 0
	})
	s.keepsItsGroups(g.host, lease)
	g.signal(syscall.SIGCONT)
	woke := time.Now()
	s.awaitUsers(s.nodes[0], users)
	s.t.Logf("its users were back %v after it woke up", since(woke))
	s.await("it is back", func(st status) bool { return !st.down[g.name] && st.Settled })
	s.awaitOwners(s.nodes...)
	power.broken.Store(false)
}

// cutPower powers the last node off, while it has a lock on the index of a user.
func (s *fixture) cutPower(h *host) {
	s.t.Helper()
	users := s.usersOn(h)
	// Dovecot holds its locks only for moments. On NFS, flock takes the same kind of lock.
	h.sh("exec 3>>$(find " + mailRoot + "/" + users[0] + " -name dovecot.index.log); flock 3; setsid -f sleep 1h &>/dev/null")
	h.powerOff()
	cut := time.Now()
	s.awaitUsers(s.nodes[0], users)
	s.t.Logf("its users were back %v after the power cut; the target is %v", since(cut), 25*time.Second+lease)
	s.everyUserWorks(s.nodes[:2]...)
}

func (s *fixture) keepsItsGroups(h *host, d time.Duration) {
	s.t.Helper()
	cluster.HoldsFor(s.t, d, h.name+" keeps its groups", func() error {
		st, err := s.status()
		if err == nil && st.groups[h.name] < 256/len(s.nodes) {
			s.t.Fatalf("%s has lost groups: %+v", h.name, st)
		}
		return err
	})
}
