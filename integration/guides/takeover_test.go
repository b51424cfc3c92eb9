package guides

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"roster/integration/rig/await"
	"roster/integration/rig/manual"
	"roster/integration/rig/program"
	"roster/integration/rig/testmail"
)

const (
	running = "mail-servers/stalwart/running.md"
	// mainPID prints the process of Stalwart's unit, or 0.
	mainPID = "systemctl show --property=MainPID --value stalwart"
)

// takeover follows the guide for running Stalwarts, beside a session on each node.
func takeover() guide {
	var sessions []*testmail.IMAP
	g := guide{stalwart: program.V1, hosts: []string{"mail-1", "mail-2", "mail-3", "mail-4", "mail-5", "store", "lb"}}
	g = g.and(stalwartIsSetUp...).finally(func(s *site) { s.restartUnit("mail-1") }).and(stalwartGetsAccounts...).finally(func(s *site) {
		s.sh("mail-1", s.typed("mail-1", coordinate), "")
		for _, node := range s.nodes {
			s.restartUnit(node)
		}
		for _, node := range s.nodes[:4] { // the last one crashes
			sessions = append(sessions, s.logIn(node))
		}
	})
	return g.and([]step{
		installPackage,
		{page: install, section: "1.", on: "lb", then: (*site).installHAProxy},
		firstMember,
		{page: install, section: "3.", without: moreMembers.without, otherOutput: true, then: func(s *site) {
			s.refusedJoinsChangeNothing()
			// The next step must correct the store of this node.
			s.sh("mail-2", "umask 077; echo "+password+" >secret", "")
			s.sh("mail-2", s.typed("mail-2", "roster agent join - --start --storage typo --admin boss@example.org --password-file secret\n"), "")
		}},
		{page: running, section: "1.", then: func(s *site) {
			s.repeatJoin("mail-2")
			before := s.hosts["mail-5"].Run("sh", "-c", mainPID)
			s.crash("mail-5", `^[1-9]`)
			s.until("mail-1", "roster node get -o json mail-5", `"pid":\s*"?`+before+`\b`, 0)
			s.until("mail-1", "roster topology import --tasks", "Warning", 0)
			s.healthy()
		}},
		{page: running, section: "2."},
		{page: running, section: "3.", then: (*site).healthy},
		{page: running, section: "4.", then: func(s *site) {
			s.balancerServes(1) // only mail-5 has no session
			for _, session := range sessions {
				if err := session.Do("NOOP"); err != nil {
					s.t.Errorf("a session has ended in the takeover: %v", err)
				}
				defer session.Close() // the agent replaces a process without sessions
			}
			s.giveBackAdopted("mail-3")
			s.repeatJoin("mail-3")
			s.blocked("mail-4", "yes")
			s.crash("mail-4", `^0`)
			s.healthy()
		}},
		{page: running, section: "5.", then: func(s *site) {
			s.healthy()
			s.balancerServes(5)
			s.until("mail-1", "roster status -o json", `"model":\s*"unified"`, 1)
			s.keeps("mail-2", "pgrep -x stalwart", "systemctl reload stalwart; systemctl status 'roster-stalwart-*'")
			s.reboot("mail-4", `^0`)
			s.healthy()
			s.t.Logf("the guide has %d commands", commandsOf(s.t))
		}},
		{page: running, section: "The way back", then: func(s *site) {
			s.runsUnder("mail-5", `^[1-9]`)
			s.reboot("mail-5", `^[1-9]`)
			s.healthy()
			s.balancerServes(5)
			s.sh("mail-1", "roster status\n", "")
			if out := s.hosts["mail-4"].Run("apt-get", "purge", "roster"); strings.Contains(out, "systemctl") {
				s.t.Errorf("the purge leaves work for the operator:\n%s", out)
			}
			s.runsUnder("mail-4", `^[1-9]`)
			s.crash("mail-4", `^[1-9]`)
			s.reboot("mail-4", `^[1-9]`)
		}},
	}...)
}

// commandsOf counts what a reader types on all hosts together, to start the members and in the numbered steps.
func commandsOf(t *testing.T) int {
	var effort manual.Effort
	members := slices.DeleteFunc(blocks(t, install), func(b manual.GuideBlock) bool { return !firstMember.has(b) && !moreMembers.has(b) })
	for _, b := range slices.Concat(members, blocks(t, running)) {
		if !regexp.MustCompile(`^\d\.`).MatchString(b.Section) {
			continue
		}
		if b.File != "" {
			t.Errorf("step %q edits %s", b.Section, b.File)
		}
		hosts := len(strings.Split(b.Where, " and "))
		if b.Where == "each node" {
			hosts = 5
		}
		effort.Add(b, hosts)
	}
	return effort.Commands
}

func TestTheTakeoverNeedsSixteenCommandsAndNoEdit(t *testing.T) {
	if n := commandsOf(t); n != 16 {
		t.Errorf("the guide promises 16 commands, and has %d", n)
	}
}

// coordinate is the call with which an operator connects the processes of a cluster.
const coordinate = `curl -sS -u admin@example.org http://127.0.0.1:8080/jmap/ --json '{"using":["urn:stalwart:jmap"],
	"methodCalls":[["x:Coordinator/set", {"update":{"singleton":{"@type":"Default"}}}, "0"]]}'`

// restartUnit lets a Stalwart that is set up serve mail, with its default listeners and limits.
func (s *site) restartUnit(node string) {
	s.sh(node, "systemctl restart stalwart", "")
	s.until(node, "ss -Hltn '( sport = :993 or sport = :8080 )'", "LISTEN", 2)
}

func (s *site) installHAProxy() {
	s.sh("lb", "apt-get install --no-install-recommends haproxy; cat tls.crt tls.key >/etc/haproxy/site.pem", "")
}

// joinOn returns the guide's command for a node.
func (s *site) joinOn(node string) string {
	return s.typed(node, s.recipe("docs/"+running, "--take-over"))
}

func (s *site) refusedJoinsChangeNothing() {
	join := s.joinOn("mail-4")
	for _, wrong := range []string{
		strings.Replace(join, " --yes", "", 1),
		strings.Replace(join, "boss@", "nobody@", 1),
		strings.Replace(join, "--take-over", "--take-over --trust --balancer 10.0.0.0/24", 1),
		strings.Replace(join, "postgresql-1", "local", 1),
	} {
		out, err := s.try("mail-4", wrong, "")
		if s.t.Log(out); err == nil {
			s.t.Fatalf("this has succeeded: %s", wrong)
		}
		s.sh("mail-4", "cd /etc/roster; test ! -e agent.yaml; test ! -e stalwart-password; test ! -e /var/lib/roster/agent", "")
	}
}

// repeatJoin joins a node again. That must restart no Stalwart, and need no new certificate.
func (s *site) repeatJoin(node string) {
	s.keeps(node, mainPID+"; cat /var/lib/roster/agent/certificate.pem | sha256sum", s.joinOn(node))
}

// giveBackAdopted gives back a process that the unit has started. It must continue.
func (s *site) giveBackAdopted(node string) {
	s.blocked(node, "yes")
	s.sh(node, "systemctl stop roster-agent", "") // as an attempt that was killed leaves it
	s.keeps(node, mainPID, "roster agent give-back --yes\n")
	s.blocked(node, "no")
	s.healthy()
}

// blocked waits until systemd knows whether a node's unit is blocked: yes or no.
func (s *site) blocked(node, answer string) {
	s.until(node, "systemctl show --property=RemainAfterExit stalwart", "="+answer, 1)
}

// keeps runs commands, which must not change the output of question.
func (s *site) keeps(node, question, commands string) {
	before := s.hosts[node].Run("sh", "-ec", question)
	s.sh(node, commands, "")
	if after := s.hosts[node].Run("sh", "-ec", question); after != before {
		s.t.Errorf("%s changed %q to %q", commands, before, after)
	}
}

// crash kills the process of a node's unit. Another one must serve; see runsUnder.
func (s *site) crash(node, wantMainPID string) {
	s.sh(node, "systemctl kill --kill-whom=main --signal=KILL stalwart", "")
	s.runsUnder(node, wantMainPID)
}

func (s *site) reboot(node, wantMainPID string) {
	// These hosts boot no multi-user.target.
	s.sh(node, "hostname >/etc/hostname; [ ! -e /usr/bin/roster ] || systemctl add-wants test.target roster-agent.service", "")
	s.hosts[node].Reboot()
	s.runsUnder(node, wantMainPID)
}

// runsUnder waits until exactly one process serves a node, and the unit's main process matches a pattern.
func (s *site) runsUnder(node, wantMainPID string) {
	s.t.Helper()
	_ = s.logIn(node).Close()
	s.until(node, mainPID, wantMainPID, 1)
	s.until(node, "ss -Hltn sport = :993", "LISTEN", 1)
}

// balancerServes waits until HAProxy sends the PROXY header to so many nodes, and uses all five.
func (s *site) balancerServes(withHeader int) {
	s.t.Helper()
	s.until("lb", "sort -u /etc/haproxy/haproxy.cfg", `:993 .* send-proxy-v2`, withHeader)
	s.until("lb", `socket=$(awk '/stats socket/ {print $3; exit}' /etc/haproxy/haproxy.cfg)
		perl -MIO::Socket::UNIX -e '$s = IO::Socket::UNIX->new(shift); print $s "show stat\n"; print <$s>' "$socket" | cut -d, -f1,2,18`,
		`(?m)^imap-tls,mail-\d,UP$`, 5)
	_ = s.logIn("lb").Close()
}

// logIn waits until the client can log in at a host.
func (s *site) logIn(host string) (session *testmail.IMAP) {
	s.t.Helper()
	client := testmail.Dialer{Connect: s.nets["client"].Dial, Patience: bound / 2, TLS: testmail.AnyCertificate()}
	await.Within(s.t, bound, pace, "a login at "+host, func() (err error) {
		session, err = client.Login(address(host)+":993", "ann@example.org", password)
		return err
	})
	return session
}
