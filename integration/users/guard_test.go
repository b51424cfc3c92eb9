package users

import (
	"strings"
	"testing"
	"time"

	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
)

func TestAReloadThatBreaksTheGuardTakesGroupsAndClientsAway(t *testing.T) {
	require.Slow(t)
	onBothVersions(t, smallDemand, func(s *fixture, root string) {
		s.addNodes(root, 3)
		s.turnOn()
		s.start(netns.Hub)
		h, foreign := s.nodes[0], s.usersOn(s.nodes[1])[0]
		s.outage("edits that must stop nothing", func() { s.editsStopNothing(h) })
		s.outage("the guard breaks", func() {
			h.sh("sed -i 's/^result_success/#&/' " + databasesConf + "; doveadm reload")
			reloaded := time.Now()
			s.proxy.Await("imap", names(s.nodes[1:])...)
			s.t.Logf("HAProxy left it out after %v", since(reloaded))
			s.serve(10)
			s.refuses(h, foreign)
			s.await("it has no groups", func(st status) bool { return st.groups[h.name] == 0 })
			// Dovecot uses a new config before the agent can judge it.
			s.t.Logf("it had no groups after %v; users on two hosts until then: %s", since(reloaded), examples(s.watcher.sightings().twice))
			s.watcher.forget(time.Now())
			s.awaitOwners(s.nodes[1:]...)
		})
		s.planned("without the guard", func() {
			s.refuses(h, foreign)
			next := "`roster agent check` on " + h.name
			if out := s.CLI("status").Stdout + h.sh("! roster agent check 2>&1"); !strings.Contains(out, next) || !strings.Contains(out, "result_success") {
				s.t.Errorf("status and its next step do not name the fix:\n%s", out)
			}
			s.serve(20)
		})
		s.planned("the config is repaired behind a firewall, which then opens", func() {
			h.sh(`nft 'table ip wall { chain in { type filter hook input priority 0; iifname eth0 tcp dport 7430-7435 drop; }; }'`)
			h.sh("sed -i 's/^#result_success/result_success/' " + databasesConf + "; systemctl try-reload-or-restart dovecot")
			s.await("status names the firewall", func(st status) bool {
				if st.groups[h.name] > 0 {
					s.t.Fatal("a node that its peers cannot reach has groups")
				}
				return strings.Contains(s.CLI("status", "-o", "json").Stdout, "PEER_UNREACHED")
			})
			h.sh("nft delete table ip wall")
			s.await("it has groups again", func(st status) bool { return st.groups[h.name] > 0 })
			s.proxy.Await("imap", names(s.nodes)...)
			s.everyUserWorks(h)
		})
		s.judge()
	})
}

// editsStopNothing makes a harmful edit without a reload, and reloads one that puts no mailbox at risk.
func (s *fixture) editsStopNothing(h *host) {
	names := func(code string) bool { return strings.Contains(s.CLI("status", "-o", "json").Stdout, code) }
	warns := func(code string) {
		s.await("status names "+code, func(status) bool { return names(code) && !names(reasons.NeedsReload) })
		if out := h.sh("! roster agent check -o json 2>&1"); !strings.Contains(out, code) {
			s.t.Errorf("agent check does not name %s:\n%s", code, out)
		}
		s.t.Log(s.CLI("status").Stdout)
		s.everyUserWorks(h)
	}
	h.sh("sed -i 's/^result_success/#&/' " + databasesConf)
	warns(usergroup.WarnReloadStops)
	h.sh("sed -i 's/^#result_success/result_success/' " + databasesConf)
	h.sh("sed -i 's/^doveadm_password/#&/' " + passwordConf)
	warns(usergroup.WarnReloadAddsGap)
	h.sh("doveadm reload")
	warns(usergroup.WarnGap)
	h.sh("sed -i 's/^#doveadm_password/doveadm_password/' " + passwordConf)
}

// refuses checks that a user gets only temporary errors through a node.
func (s *fixture) refuses(through *host, user string) {
	s.t.Helper()
	if _, err := use(through.address, user, 5*time.Second); err == nil || strings.Contains(err.Error(), "AUTHENTICATIONFAILED") {
		s.t.Errorf("the login of %s through %s must fail temporarily: %v", user, through.name, err)
	}
	if _, err := deliver(through.address, user, "refused"); err == nil || isBounce(err) {
		s.t.Errorf("mail for %s through %s must be deferred: %v", user, through.name, err)
	}
}

func TestAHostThatBootsWithoutMembersOpensNoUser(t *testing.T) {
	require.Slow(t)
	onBothVersions(t, smallDemand, func(s *fixture, root string) {
		s.addNodes(root, 3)
		s.turnOn()
		s.start(netns.Hub)
		h := s.nodes[2]
		its, others := s.usersOn(h), s.usersOn(s.nodes[1])
		s.planned("no members", func() {
			s.Members[0].Kill()
			s.serve(50)
			s.everyUserWorks(s.nodes...)
		})
		s.outage("a boot without members", func() {
			h.reboot()
			h.until("systemctl is-active roster-agent")
			s.serve(15)
			s.refuses(h, its[0])
			s.refuses(s.nodes[0], its[0])
			if open, err := h.ask(patience, "/open", ""); err != nil || open != "" {
				s.t.Errorf("%s has these users open: %s (%v)", h.name, open, err)
			}
			for _, user := range others { // the balancer must not send them to a node that refuses them
				for range s.nodes {
					if _, err := use(netns.Hub, user, patience); err != nil {
						s.t.Errorf("a user of another node: %v", err)
					}
				}
			}
			s.Members[0].Start()
			s.awaitUsers(s.nodes[0], its)
		})
		s.outage("a lost host without a fence", func() { s.loseWithoutFence(s.nodes[1]) })
		s.judge()
	})
}

func (s *fixture) loseWithoutFence(h *host) {
	s.t.Helper()
	s.awaitOwners(s.nodes...)
	if result := s.CLI("node", "fenced", h.name); result.Code == 0 {
		s.t.Fatalf("Roster believes that a running host is off: %s", result)
	}
	users := s.usersOn(h)
	h.powerOff()
	s.await("its users are offline", func(st status) bool { return st.Offline > 0 && st.State == "floor_broken" })
	s.keepsItsGroups(h, 10*time.Second)
	if out := s.CLI("status").Stdout; !strings.Contains(strings.Join(strings.Fields(out), " "), "node fenced "+h.name) {
		s.t.Errorf("status does not say what to type:\n%s", out)
	}
	s.must("node", "fenced", h.name)
	s.awaitUsers(s.nodes[0], users)
}
