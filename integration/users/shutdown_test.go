package users

import (
	"testing"

	"roster/integration/rig/require"
)

func TestAHostThatShutsDownGivesUpItsUsersAndIsNotFenced(t *testing.T) {
	require.Long(t)
	require.Systemd(t)
	t.Parallel() // it waits most of the time
	s := newFixture(t, smallDemand)
	if s == nil {
		return
	}
	s.addNodes("/", 3)
	power := s.powerSwitch("/usr/local/bin/fence")
	for _, h := range s.nodes {
		h.addTo("/etc/roster/agent.yaml", `fence: [/usr/local/bin/fence, "off", "{node}"]`)
		h.sh("systemctl restart roster-agent")
	}
	s.turnOn()
	s.start(s.nodes[0].address)
	h := s.nodes[2]
	users := s.usersOn(h)
	s.outage("a reboot that takes long", func() {
		h.sh("rm /etc/systemd/system/test.target.wants/{roster-agent,dovecot}.service")
		h.reboot()
		s.awaitUsers(s.nodes[0], users)
		s.await("the node is down", func(st status) bool { return st.down[h.name] })
		s.awaitOwners(s.nodes[:2]...)
		s.serve(20) // a fence would begin now
	})
	if calls := power.calls.Load(); calls != 0 {
		t.Errorf("the fence ran %d times", calls)
	}
	s.judge()
}
