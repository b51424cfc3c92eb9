package users

import (
	"testing"
	"time"

	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
)

// renameTable breaks or repairs the user database of all hosts.
func (s *fixture) renameTable(from, to string) {
	site.Exec(s.t, "sqlite3", "-cmd", ".timeout 60000", s.shared+"/users.db", "ALTER TABLE "+from+" RENAME TO "+to)
}

func (s *fixture) breakDatabase() {
	s.t.Helper()
	s.renameTable("users", "away")
	s.await("safe mode begins", func(st status) bool { return st.SafeMode != nil })
}

func (s *fixture) repairDatabase() {
	s.t.Helper()
	s.renameTable("away", "users")
	s.await("safe mode ends", func(st status) bool { return st.SafeMode == nil })
}

func TestSharedFaultsBarNoFence(t *testing.T) {
	require.Slow(t)
	require.Systemd(t)
	s := newFixture(t, smallDemand)
	if s == nil {
		return
	}
	s.addNodes("/", 4)
	power := s.powerSwitch("/usr/local/bin/fence")
	for _, h := range s.nodes {
		h.addTo("/etc/roster/agent.yaml", `fence: [/usr/local/bin/fence, "off", "{node}"]`)
		h.sh("systemctl restart roster-agent")
	}
	s.turnOn()
	s.start(netns.Hub)

	s.outage("five faults of the database", func() {
		for range 5 {
			s.breakDatabase()
			repaired := time.Now()
			s.repairDatabase()
			s.await("status is OK", func(st status) bool { return st.State == "ok" })
			t.Logf("status was OK %v after the repair", since(repaired))
		}
	})
	s.everyUserWorks(s.nodes...)

	cutPower := func(h *host) (users []string, cut time.Time) {
		users, fences := s.usersOn(h), power.calls.Load()
		h.powerOff()
		cut = time.Now()
		s.await(h.name+" is fenced", func(st status) bool { return power.calls.Load() > fences && st.groups[h.name] == 0 })
		return users, cut
	}
	s.outage("a power cut afterwards", func() {
		users, cut := cutPower(s.nodes[3])
		s.awaitUsers(s.nodes[0], users)
		t.Logf("its users were back %v after the power cut", since(cut))
	})
	s.outage("a power cut in safe mode", func() {
		s.breakDatabase()
		users, cut := cutPower(s.nodes[2])
		t.Logf("it was fenced %v after the power cut", since(cut))
		if st, err := s.status(); err != nil || st.SafeMode == nil {
			t.Errorf("safe mode has ended before the repair: %+v (%v)", st, err)
		}
		s.repairDatabase()
		s.awaitUsers(s.nodes[0], users)
	})
	s.everyUserWorks(s.nodes[:2]...)
	s.judge()
}
