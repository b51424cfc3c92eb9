package users

import (
	"strings"
	"testing"

	"roster/fsm"
	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/internal/release"
)

// Users move in each mixed state: between old and new agents, and between Dovecots that have loaded
// the old and the new include.
func TestAClusterWithUsersUpgradesHostByHost(t *testing.T) {
	require.Slow(t)
	onBothVersions(t, smallDemand, func(s *fixture, root string) {
		site.Exec(s.t, "install", s.current, s.shared+"/bin/current")
		s.addNodes(root, 3)
		for _, h := range s.nodes { // as the guide of that release says
			h.addTo("/etc/roster/agent.yaml", "protect_peer_ports: true")
			h.sh("systemctl restart roster-agent")
		}
		s.turnOn()
		s.start(netns.Hub)
		s.awaitOK()
		first, second, third := s.nodes[0], s.nodes[1], s.nodes[2]
		s.planned("the member", func() {
			s.Members[0].Replace(s.current)
			s.await("the schema is the newest", func(st status) bool { return st.Schema == fsm.Schema })
			s.awaitOK()
		})
		s.upgrade(first)
		s.moveAwayAndBack(second, first, third)
		s.upgrade(second)
		s.moveAwayAndBack(first, second, third)
		s.upgrade(third)
		s.outage("the reloads", func() { // a reload can cut a delivery
			for _, h := range s.nodes {
				before := h.sh("echo $(grep -lsx -e imap -e imap-login /proc/[0-9]*/comm)")
				h.sh("doveadm reload")
				// Dovecot ends the old processes some seconds later.
				h.until("for old in " + strings.TrimSpace(before) + "; do test ! -e $old || exit 1; done")
				h.until("roster agent check")
				s.serve(10)
			}
			s.awaitOK()
		})
		s.planned("afterwards", func() { s.everyUserWorks(s.nodes...) })
		s.refusesStrangers(first)
		s.judge()
	}, fromRelease(release.Newest().Version))
}

// fromRelease makes a site begin with a release.
func fromRelease(version string) func(*fixture) {
	return func(s *fixture) {
		s.current = cluster.Binary(s.t)
		old, _ := cluster.Release(s.t, "../..", version)
		s.t.Setenv("ROSTER_BINARY", old)
	}
}

func (s *fixture) awaitOK() {
	s.t.Helper()
	s.await("status is OK", func(st status) bool { return st.State == "ok" && st.Settled })
}

// upgrade replaces the agent of a host. Its Dovecot must run on, and no client may notice.
func (s *fixture) upgrade(h *host) {
	s.t.Helper()
	const process = "systemctl show -P MainPID dovecot"
	before := h.sh(process)
	seen := s.planned("the agent of "+h.name, func() {
		h.sh("ln -sf /shared/bin/current /usr/bin/roster; systemctl restart roster-agent")
		s.serve(40) // longer than the agent needs to judge the running config again
		s.awaitOK()
		h.sh("roster agent check")
		s.everyUserWorks(h)
	})
	if after := h.sh(process); after != before || seen.goodbyes+seen.deferred > 0 {
		s.t.Errorf("the Dovecot of %s was process %s, and is %s; its clients saw: %v", h.name, before, after, seen)
	}
}

func (s *fixture) moveAwayAndBack(h *host, others ...*host) {
	s.t.Helper()
	s.draining("a drain of "+h.name, func() { s.drain(h, others...) })
	s.planned("the return of "+h.name, func() {
		s.must("node", "undrain", h.name)
		s.awaitOwners(s.nodes...)
		s.awaitOK()
	})
}
