package guides

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"roster/integration/rig/await"
	"roster/integration/rig/manual"
	"roster/proto/reasons"
)

// doctoring opens each item of the checklist, and closes it with the printed command. The guide of Stalwart does
// that for the item postgresql, and the guide for shared files for the item verifier.
func doctoring() guide {
	return guide{hosts: []string{"mail-1", "mail-2", "mail-3", "mail-4", "lb", "lb-b"}}.and(installPackage,
		step{page: postfix, section: "Install", then: func(s *site) {
			s.closeItemsOfMembers()
			s.closeItemsOfNodes()
			s.closeItemsOfBalancers()
			s.closeBackup()
			s.closeTiming()
			s.acceptTheRest()
		}})
}

type item struct {
	Name, State, Command string
	Causes               []struct{ Code string }
	Fix                  struct{ Text string }
}

// awaitItem waits until an item of the checklist has a state, and a cause unless code is empty.
func (s *site) awaitItem(name, state, code string) (found item) {
	s.t.Helper()
	await.Within(s.t, bound, pace, "the item "+name, func() error {
		out, _ := s.try("mail-1", "roster doctor -o json", "")
		var list struct{ Items []item }
		if err := json.Unmarshal([]byte(out), &list); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		for _, one := range list.Items {
			if one.Name == name {
				found = one
			}
		}
		if found.State != state || code != "" && found.Causes[0].Code != code {
			text, _ := s.try("mail-1", "roster doctor; roster status", "")
			return fmt.Errorf("it is %+v:\n%s", found, text)
		}
		return nil
	})
	return found
}

// closes runs the command of an open item on some hosts. fill has pairs of a placeholder and its value.
func (s *site) closes(name, code string, hosts []string, fill ...string) {
	s.t.Helper()
	command := strings.NewReplacer(fill...).Replace(s.awaitItem(name, "open", code).Command)
	for _, host := range hosts {
		s.sh(host, command+"\n", "")
	}
	s.awaitItem(name, "closed", "")
}

var onFirst = []string{"mail-1"}

func memberFlags(n int) string {
	return fmt.Sprintf(" --name m%d --address mail-%[1]d.example.org:7401 --raft-address mail-%[1]d.example.org:7400 --start\n", n)
}

func (s *site) closeItemsOfMembers() {
	s.sh("mail-1", "roster init --cluster mail"+memberFlags(1), "")
	s.sh("mail-1", "roster doctor || test $? = 2\n", "")
	for _, n := range []int{2, 3} {
		s.sh("mail-1", s.awaitItem("members", "open", reasons.TooFewMembers).Command, "")
		s.sh(fmt.Sprint("mail-", n), "ROSTER_TOKEN="+s.tokens["member"]+" roster join -"+memberFlags(n), "")
	}
	s.awaitItem("members", "closed", "")

	const nightly = "/var/lib/roster/member/nightly"
	s.awaitItem("snapshots", "closed", "")
	s.sh("mail-2", "rm "+nightly+"/*; mount -t tmpfs -o size=1m tmpfs "+nightly, "")
	s.sh("mail-1", "roster member snapshot m2\n", "")
	s.awaitItem("snapshots", "open", reasons.NightlyFails)
	s.sh("mail-2", "umount "+nightly, "")
	s.closes("snapshots", "", onFirst)

	s.sh("mail-1", "chmod -R o+rX /var/lib/roster/member", "")
	s.awaitItem("safety", "open", reasons.KeyReadable)
	s.sh("mail-1", "roster doctor --accept safety --reason 'we know' || test $? = 1\n", "")
	await.Within(s.t, bound, pace, "the fixes of the unsafe state", func() error {
		out, _ := s.try("mail-1", "roster doctor", "")
		fix := regexp.MustCompile("`(chmod [^`]+)`").FindStringSubmatch(out)
		if fix == nil {
			return nil
		}
		s.sh("mail-1", fix[1], "")
		return fmt.Errorf("it needed %s", fix[1])
	})
	s.awaitItem("safety", "closed", "")
}

const mxTopology = `{name: live, pools: [{name: mx, services: [smtp-inbound, smtp-outbound], count: %d}],
  services: [{name: smtp-inbound, floor: %d}, {name: smtp-outbound, domains: [%s]}]}`

func (s *site) closeItemsOfNodes() {
	s.sh("mail-1", "roster token create agent --uses 4", "")
	join := func(node string) string {
		return "ROSTER_TOKEN=" + s.tokens["agent"] + " roster agent join - --yes --storage local --host " + address(node) +
			" --balancer " + address("lb") + " --balancer " + address("lb-b")
	}
	for _, node := range s.nodes[:3] {
		s.sh(node, join(node)+" --start --act\n", "")
		s.serve(node, 2)
	}
	s.closes("survive", reasons.TopologyMissing, onFirst, "apply", "apply --yes")
	s.closes("nodes", reasons.NodesUnmanaged, onFirst)

	const apply = " --yes --allow-stop --wait"
	s.sh("mail-1", "cat >mail.yaml; roster topology apply -f mail.yaml"+apply, fmt.Sprintf(mxTopology, 3, 3, ""))
	s.sh("mail-1", s.awaitItem("survive", "open", reasons.NodeLossHarms).Command+"\n", "")
	s.sh("mail-1", "cat >mail.yaml", fmt.Sprintf(mxTopology, 3, 2, "example.org"))
	s.closes("senders", reasons.SenderDomainsUnset, onFirst, "FILE", "mail.yaml"+apply)
	s.awaitItem("survive", "closed", "")

	// The agent of this spare has never seen its Postfix run.
	s.sh("mail-4", join("mail-4")+"\n", "")
	s.sh("mail-4", `systemctl stop postfix postfix@-; sed -i -E 's/^( *)- preset: postfix/&\n\1  keep_running: false/' /etc/roster/agent.yaml
		grep keep_running /etc/roster/agent.yaml; roster agent enable --act`, "")
	s.closes("nodes", reasons.NodesUnmanaged, onFirst)
	s.closes("spares", reasons.SparesUntested, onFirst)

	s.sh("mail-4", "systemctl stop roster-agent", "")
	fix := regexp.MustCompile("`(systemctl [^`]+)`").FindStringSubmatch(s.awaitItem("status", "open", reasons.NodeDown).Fix.Text)
	if s.awaitItem("nodes", "open", reasons.AgentCheckFails); fix == nil {
		s.t.Fatal("the item status names no command")
	}
	s.sh("mail-4", fix[1], "")
	s.awaitItem("status", "closed", "")
	s.awaitItem("nodes", "closed", "")
}

func (s *site) closeItemsOfBalancers() {
	withNewToken := func() []string {
		s.sh("mail-1", "roster token create balancer --uses 2", "")
		return []string{"roster ", "ROSTER_TOKEN=" + s.tokens["balancer"] + " roster ", "ADDRESS", sharedAddress}
	}
	for _, host := range s.balancers {
		s.sh(host, "apt install ./roster.deb haproxy keepalived", "")
	}
	alone := s.awaitItem("balancer", "open", reasons.BalancerMissing).Command
	s.closes("balancer", "", []string{"lb"}, withNewToken()...)
	s.awaitItem("second-balancer", "open", reasons.BalancerAlone)
	s.sh("lb-b", manual.WithTokens(alone, s.tokens)+"\n", "")
	s.closes("second-balancer", reasons.BalancersApart, s.balancers, withNewToken()...)
}

func (s *site) closeBackup() {
	s.sh("mail-1", "roster member snapshot save here.snapshot; roster ca export here.recovery; roster token create backup\n", "")
	command := manual.WithTokens(s.awaitItem("backup", "open", reasons.BackupMissing).Command, s.tokens)
	s.fails("mail-1", command, "has a member")
	s.fails("lb", "ROSTER_PASSPHRASE=short "+command, "passphrase") // that has used the token
	s.sh("lb", command+"\n", "")
	s.awaitItem("backup", "closed", "")
	s.backupRestores("lb")

	// An admin needs no token.
	s.sh("mail-1", "roster user create anna --role admin; ssh lb-b mkdir -p .config; scp -rp anna lb-b:.config/roster", "")
	s.sh("lb-b", "roster member snapshot save --nightly /var/backups/roster; rm /var/backups/roster/*; systemctl start roster-backup; ls /var/backups/roster/*", "")
}

func (s *site) closeTiming() {
	s.sh("mail-1", "roster node update mail-1 --region a; roster node update mail-2 --region b", "")
	s.sh("mail-2", `echo 'ROSTER_SERVER_FLAGS="--http-listen 127.0.0.1:7402"' >/etc/roster/server.env`, "")
	s.closes("timing", reasons.ProfileNotWAN, []string{"mail-1", "mail-2", "mail-3"}, "MILLISECONDS", "40")
	s.until("mail-2", "ss -ltn", "127.0.0.1:7402", 1)
}

func (s *site) acceptTheRest() {
	s.awaitItem("status", "closed", "")
	s.until("mail-1", "roster status", "5 items are open", 1)
	out := s.sh("mail-1", "roster doctor --accept verifier --reason 'no mailboxes' || test $? = 2\n", "")
	command := regexp.MustCompile(`roster doctor --accept \S+ --reason TEXT`).FindString(out)
	s.sh("mail-1", command+"\n", "")
	s.sh("mail-1", "roster doctor\n", "")
}

// closeVerifier tests mail from a node, first without a public address. It then removes that verifier.
func (s *site) closeVerifier(host string) {
	s.sh("mail-1", "roster token create verifier", "")
	enable := manual.WithTokens(s.awaitItem("verifier", "open", reasons.VerifierMissing).Command, s.tokens)
	s.sh(host, strings.NewReplacer("ADDRESS", probe, " --via HOST", "").Replace(enable)+"\n", "")
	s.sh(host, "cp /etc/hosts hosts; echo "+address("mail-1")+" mail.example.org >>/etc/hosts", "")
	s.closes("verifier", reasons.PublicUntested, []string{host}, "ADDRESS", probe, "HOST", "mail.example.org")
	s.sh(host, "cat hosts >/etc/hosts; systemctl disable --now roster-verify; roster verify forget "+host, "")
}

// forgetATimeout opens the item postgresql. It must run before the agents start, since they seldom read good settings again.
func (s *site) forgetATimeout() {
	s.sh("store", "runuser -u postgres -- psql -c 'ALTER SYSTEM RESET tcp_keepalives_idle' -c 'SELECT pg_reload_conf()'", "")
}

func (s *site) closePostgreSQL() {
	s.closes("postgresql", reasons.TimeoutsTooLong, []string{"store"})
}
