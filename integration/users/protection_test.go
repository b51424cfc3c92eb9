package users

import (
	"errors"
	"net"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"roster/integration/rig/require"
	"roster/proto/reasons"
)

// exposureCodes are the warnings of `roster agent check` that the guide avoids.
var exposureCodes = []string{"PEER_PORTS_OPEN", "TRUSTS_OTHER_HOSTS", "DOVEADM_PASSWORD_READABLE"}

func (s *fixture) awaitInStatus(text string) {
	s.t.Helper()
	s.await("status has "+text, func(status) bool { return strings.Contains(s.CLI("status", "-o", "json").Stdout, text) })
}

// refusesStrangers checks that the balancer's address reaches none of the peer ports that are in use.
func (s *fixture) refusesStrangers(h *host) {
	s.t.Helper()
	for _, port := range []int{7430, 7431, 7434, 7435} {
		h.until("exec 3<>/dev/tcp/" + h.address + "/" + strconv.Itoa(port))
		conn, err := net.DialTimeout("tcp", net.JoinHostPort(h.address, strconv.Itoa(port)), patience)
		if err == nil {
			conn.Close()
		}
		if !errors.Is(err, syscall.ECONNREFUSED) {
			s.t.Errorf("port %d of %s does not refuse a host that is no node: %v", port, h.name, err)
		}
	}
}

// checkProtection checks a node that has followed the guide.
func (s *fixture) checkProtection(h *host, power *powerSwitch) {
	s.t.Helper()
	s.refusesStrangers(h)
	out := h.sh("roster agent check -o json; roster status -o json")
	for _, code := range append([]string{reasons.FenceUntested}, exposureCodes...) {
		if strings.Contains(out, code) {
			s.t.Errorf("%s warns of %s", h.name, code)
		}
	}
	power.broken.Store(true)
	h.fails("roster agent check")
	power.broken.Store(false)
}

func TestABrokenFenceIsFoundAndThePortsStayProtected(t *testing.T) {
	require.Slow(t)
	require.Systemd(t)
	s := newFixture(t, smallDemand)
	if s == nil {
		return
	}
	s.addNodes("/", 3)
	power := s.powerSwitch("/usr/local/bin/fence")
	configure := func(keys string) {
		for _, h := range s.nodes {
			h.addTo("/etc/roster/agent.yaml", keys)
			h.sh("systemctl add-wants test.target roster-gate; systemctl restart roster-agent")
		}
	}
	awaitState := func(state string, survives bool) {
		t.Helper()
		s.await(state, func(st status) bool { return st.State == state && st.Survival.AnyNode == survives })
		t.Log(s.CLI("status").Stdout, s.CLI("survive").Stdout)
	}
	configure(`fence: [/usr/local/bin/fence, "off", "{node}"]`)
	s.turnOn()
	s.awaitInStatus(reasons.FenceUntested)
	awaitState("ok", true)

	h := s.nodes[0]
	power.broken.Store(true)
	configure(`fence_test: [/usr/local/bin/fence, status, "{node}"]`)
	s.awaitInStatus(reasons.FenceTestFails)
	awaitState("degraded", false)
	h.sh("grep 'the switch refuses' /shared/log/mail-1.agent")
	power.broken.Store(false)
	awaitState("ok", true)
	s.refusesStrangers(h)
	s.everyUserWorks(s.nodes...)

	s.Members[0].Kill()
	h.sh("rm /etc/systemd/system/test.target.wants/roster-agent.service")
	h.reboot()
	s.refusesStrangers(h) // without an agent
	h.sh("nft flush ruleset; systemctl start roster-agent")
	h.until("nft list table inet roster_gate_peers")
	s.refusesStrangers(h)
	s.nodes[1].sh("exec 3<>/dev/tcp/" + h.address + "/7430")
	for _, out := range []string{h.fails("roster agent check"), s.CLI("status").String()} {
		if !strings.Contains(strings.Join(strings.Fields(out), " "), "do not reboot a node") {
			t.Errorf("this does not warn of reboots:\n%s", out)
		}
	}
	s.Members[0].Start()
	h.until("roster agent check")
	h.sh("echo 'protect_peer_ports: false' >>/etc/roster/agent.yaml; systemctl reload roster-agent")
	h.until("! nft list table inet roster_gate_peers && test ! -e /var/lib/roster/agent/peers.nft")
	if calls := power.calls.Load(); calls != 0 {
		t.Errorf("the fence ran %d times", calls)
	}
}
