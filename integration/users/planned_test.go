package users

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
)

var (
	smallDemand = demand{users: 60, idlers: 20, pause: 300 * time.Millisecond}
	fullDemand  = demand{users: 500, idlers: 40, pause: 300 * time.Millisecond, most: 40}
)

// onBothVersions runs a test with the Dovecots of Debian 12 and 13. root has the files of a host.
func onBothVersions(t *testing.T, d demand, test func(s *fixture, root string), prepare ...func(*fixture)) {
	require.Debian(t)
	for _, release := range []string{"bookworm", "trixie"} {
		t.Run(release, func(t *testing.T) {
			root := systemd.Install(t, release, dovecotPackages)
			if s := newFixture(t, d, prepare...); s != nil {
				test(s, root)
			}
		})
	}
}

const dovecotPackages = "dovecot-imapd,dovecot-pop3d,dovecot-lmtpd,dovecot-sqlite,iproute2"

func (s *fixture) drain(h *host, others ...*host) {
	s.t.Helper()
	countStarts := "grep -c 'master: .* starting up' /shared/log/" + h.name + ".dovecot"
	before := h.sh(countStarts)
	s.long("node", "drain", h.name, "--wait")
	if h.sh(countStarts) != before {
		s.t.Errorf("the drain has restarted the Dovecot of %s", h.name)
	}
	if open, err := h.ask(patience, "/open", ""); err != nil || open != "" {
		s.t.Errorf("the drain has ended, and %s has these users open: %s (%v)", h.name, open, err)
	}
	s.awaitOwners(others...)
}

func TestNoLoginFailsInADrainANewNodeAndAMaintenance(t *testing.T) {
	require.Slow(t)
	onBothVersions(t, fullDemand, func(s *fixture, root string) {
		s.addNodes(root, 4)
		s.turnOn()
		s.start(netns.Hub)
		s.draining("a drain", func() { s.drain(s.nodes[0], s.nodes[1:]...) })
		s.planned("a new node", func() {
			s.addNodes(root, 1)
			s.serve(30) // it has no guard yet, so a client that got there would show up in the watcher
			s.nodes[4].guard()
			s.awaitOwners(s.nodes[1:]...)
			s.proxy.Await("imap", names(s.nodes[1:])...)
		})
		s.draining("a maintenance", func() { s.long("maintenance", "run", "--yes", "--nodes", "mail-[2-5]", "--bake", "5s") })
		s.judge()

		before, err := s.status()
		must(s.t, err)
		began := time.Now()
		s.long("node", "drain", "mail-2", "--wait")
		s.t.Logf("a drain of a quiet node with %d groups: %v; the target is 2m", before.groups["mail-2"], since(began))
	})
}

func TestUsersKeepWorkingInADrainAndWithoutMembers(t *testing.T) {
	require.Long(t)
	require.Systemd(t)
	t.Parallel() // it waits most of the time
	s := newFixture(t, smallDemand)
	if s == nil {
		return
	}
	s.addNodes("/", 3)
	s.turnOn()
	s.start(netns.Hub)
	drained := s.draining("a drain", func() {
		s.drain(s.nodes[0], s.nodes[1:]...)
		s.await("the agents have opened the last groups", func(st status) bool { return st.Settled })
	})
	if drained.goodbyes == 0 {
		t.Error("no session got a goodbye")
	}
	seen := s.planned("no members", func() {
		s.Members[0].Kill()
		s.nodes[1].sh("systemctl restart roster-agent")
		s.nodes[2].sh("systemctl stop roster-agent")
		s.serve(50) // longer than down_after
		s.everyUserWorks(s.nodes[1])
		s.everyUserWorks(s.nodes[2])
	})
	if seen.goodbyes+seen.deferred > 0 {
		t.Errorf("clients noticed the loss of the members: %v", seen)
	}
	s.judge()
}

func TestADovecotThatHangsInADrainIsNoticed(t *testing.T) {
	require.Slow(t)
	onBothVersions(t, smallDemand, func(s *fixture, root string) {
		s.addNodes(root, 3)
		s.turnOn()
		s.start(netns.Hub)
		h := s.nodes[0]
		s.draining("a drain that a freeze holds", func() {
			s.must("node", "drain", h.name)
			s.proxy.Await("imap", names(s.nodes[1:])...)
			s.proxy.Await("lmtp", names(s.nodes[1:])...)
			s.must("freeze", "--reason", "keep the users", "--for", "1h")
			// This is longer than the agent needs to find a hang.
			cluster.HoldsFor(s.t, 20*time.Second, "before the hang, the host keeps its users", func() error {
				st, err := s.status()
				if err == nil && (st.Offline > 0 || st.groups[h.name] == 0) {
					return fmt.Errorf("%+v", st)
				}
				return err
			})
		})
		s.outage("the hang", func() {
			h.sh("systemctl kill --signal STOP dovecot")
			began := time.Now()
			s.await("status names the host", func(status) bool {
				return strings.Contains(s.CLI("status", "-o", "json").Stdout, "USER_HOST_FAILS")
			})
			s.t.Logf("after %v:\n%s", since(began), s.CLI("status").Stdout)
			h.sh("systemctl kill --signal CONT dovecot")
			s.await("its users are back", func(st status) bool { return st.Offline == 0 })
			s.must("unfreeze", "--all")
			s.awaitOwners(s.nodes[1:]...)
		})
		s.judge()
	})
}

func TestWithoutTheKeyTheWatcherSeesUsersOnTwoHosts(t *testing.T) {
	require.Slow(t)
	onBothVersions(t, smallDemand, func(s *fixture, root string) {
		s.addNodes(root, 2)
		s.claimProxy()
		s.apply("")
		s.balance()
		s.start(netns.Hub)
		s.await("a user is on two hosts", func(status) bool { return len(s.watcher.sightings().twice) > 0 })
		s.stop()
		s.t.Logf("users on two hosts at once: %s", examples(s.watcher.sightings().twice))
	})
}
