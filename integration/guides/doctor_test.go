package guides

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"roster/integration/rig/await"
	"roster/proto/reasons"
)

// doctoring opens each item of the checklist, and closes it with the printed command. The guide of Stalwart does
// that for the item postgresql, and package platform for the item verifier.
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
	for _, node := range s.nodes {
		s.sh(node, "ROSTER_TOKEN="+s.tokens["agent"]+" roster agent join - --start --act --yes --storage local --host "+address(node)+
			" --balancer "+address("lb")+" --balancer "+address("lb-b")+"\n", "")
		s.serve(node, 2)
	}
	s.closes("survive", reasons.TopologyMissing, onFirst, "apply", "apply --yes")
	s.closes("nodes", reasons.NodesUnmanaged, onFirst)

	const apply = " --yes --allow-stop --wait"
	s.sh("mail-1", "cat >mail.yaml; roster topology apply -f mail.yaml"+apply, fmt.Sprintf(mxTopology, 4, 4, ""))
	s.sh("mail-1", s.awaitItem("survive", "open", reasons.NodeLossHarms).Command+"\n", "")
	s.sh("mail-1", "cat >mail.yaml", fmt.Sprintf(mxTopology, 3, 2, "example.org"))
	s.closes("senders", reasons.SenderDomainsUnset, onFirst, "FILE", "mail.yaml"+apply)
	s.awaitItem("survive", "closed", "")
	s.awaitItem("spares", "closed", "")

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
	for i, name := range []string{"balancer", "second-balancer"} {
		s.sh(s.balancers[i], "apt install --no-install-recommends ./roster.deb haproxy", "")
		s.sh("mail-1", "roster token create viewer", "")
		s.closes(name, "", s.balancers[i:i+1], "roster ", "ROSTER_TOKEN="+s.tokens["viewer"]+" roster ")
	}
}

func (s *site) closeBackup() {
	const passphrase = "ROSTER_PASSPHRASE=" + password + " "
	s.sh("mail-1", "roster member snapshot save here.snapshot; "+passphrase+"roster ca export here.recovery\n", "")
	command := s.awaitItem("backup", "open", reasons.BackupMissing).Command
	if out, err := s.try("mail-1", passphrase+command, ""); err == nil {
		s.t.Errorf("a member's host takes the backups:\n%s", out)
	}
	s.sh("mail-1", "roster user create backup --role admin; ssh lb mkdir -p .config; scp -rp backup lb:.config/roster", "")
	s.closes("backup", reasons.BackupMissing, []string{"lb"}, "roster member", passphrase+"roster member")
	// The unit does what the timer will do at night.
	s.sh("lb", "systemctl is-enabled roster-backup.timer; systemctl is-active roster-backup.timer; rm /var/backups/roster/*; systemctl start roster-backup", "")
	s.sh("lb", passphrase+"roster member restore --from /var/backups/roster/*.snapshot --recovery-file mail.recovery --data trial "+
		"--name m1 --address 127.0.0.1:7401 --raft-address 127.0.0.1:7400", "")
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

// forgetATimeout opens the item postgresql. It must run before the agents start, since they seldom read good settings again.
func (s *site) forgetATimeout() {
	s.sh("store", "runuser -u postgres -- psql -c 'ALTER SYSTEM RESET tcp_keepalives_idle' -c 'SELECT pg_reload_conf()'", "")
}

func (s *site) closePostgreSQL() {
	s.closes("postgresql", reasons.TimeoutsTooLong, []string{"store"})
}
