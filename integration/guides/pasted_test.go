package guides

import (
	"encoding/json"
	"slices"
	"strings"
)

// pasted types only `roster init`, and then what the commands print. Each start fails once.
var pasted = guide{hosts: []string{"mail-1", "mail-2", "mail-3"}, steps: []step{
	{page: install, section: "1.", then: pasteWithAddresses},
	{page: install, section: "2.", without: firstMember.without, otherOutput: true, then: func(s *site) {
		pasteMembers(s)
		pasteAgents(s)
		s.sh("mail-1", s.lastPrinted("roster topology import"), "")
		s.sh("mail-1", s.lastPrinted("roster topology apply")+" --yes", "")
		s.sh("mail-2", "roster agent enable --act", "")
		s.sh("mail-1", s.lastPrinted("roster node activate"), "")
		s.serve("mail-2", 2)
		s.healthy()
	}},
}}

// pasteWithAddresses uses the JSON of a cluster without DNS names, and then deletes that cluster.
func pasteWithAddresses(s *site) {
	out, err := s.try("mail-1", "roster init --cluster ip --name m1 --address 10.0.0.11:8401 --raft-address 10.0.0.11:8400 --start -o json 2>log", "")
	var printed struct {
		Join string `json:"join_command"`
	}
	if err != nil || json.Unmarshal([]byte(out), &printed) != nil {
		log, _ := s.try("mail-1", "cat log", "")
		s.t.Fatalf("%v: %s%s", err, out, log)
	}
	s.sh("mail-1", "! grep -e roster-member- -e roster-agent- log", "")
	s.sh("mail-2", printed.Join, "")
	s.sh("mail-1", "roster member list -o json | grep 10.0.0.12:8400", "")
	for _, host := range []string{"mail-2", "mail-1"} {
		s.sh(host, "systemctl disable --now roster-server; rm -rf .config/roster /var/lib/roster/member", "")
	}
}

func pasteMembers(s *site) {
	join := s.lastPrinted("roster join")
	s.fails("mail-2", "systemctl mask roster-server; "+join, "systemctl unmask")
	s.fails("mail-2", "systemctl unmask roster-server; systemctl start ssh; "+join+" --address mail-2:22", "is in use")
	s.sh("mail-2", `test -z "$(ls -A /var/lib/roster/member)"`, "")
	s.sh("mail-2", join, "")

	s.fails("mail-3", "echo ROSTER_SERVER_FLAGS=--mistyped >/etc/roster/server.env; "+join, "--mistyped")
	s.sh("mail-3", "rm /etc/roster/server.env; "+join, "")
	s.sh("mail-3", join, "")
	s.sh("mail-1", `test $(roster member list -o json | grep -c '"voter": *true') = 3`, "")
	s.sh("mail-1", `roster token list -o json | grep '"used": *2'`, "")
}

func pasteAgents(s *site) {
	const dropIn = "/etc/systemd/system/roster-agent.service.d/without-network.conf"
	join := s.lastPrinted("roster agent join")
	s.sh("mail-3", "install -D -m 644 /dev/stdin "+dropIn+"; systemctl daemon-reload", "[Service]\nRestrictAddressFamilies=~AF_INET AF_INET6\n")
	s.fails("mail-3", join+" --timeout 15s", "not connected: ")
	s.sh("mail-3", "rm "+dropIn+"; systemctl daemon-reload; roster agent enable && systemctl restart roster-agent", "")
	s.until("mail-1", "roster node list", `mail-3 .*\bup\b`, 1)

	s.sh("mail-2", "apt install postfix", "")
	s.sh("mail-2", join, "")
}

// lastPrinted returns the last line for pasting that has these words.
func (s *site) lastPrinted(words string) string {
	s.t.Helper()
	for _, line := range slices.Backward(s.printed) {
		if strings.Contains(line, words) {
			return line
		}
	}
	s.t.Fatalf("no command has printed `%s`: %q", words, s.printed)
	return ""
}

// fails runs commands that must fail, and name a cause.
func (s *site) fails(host, commands, cause string) {
	s.t.Helper()
	out, err := s.try(host, commands, "")
	s.t.Logf("%s# %s\n%s", host, commands, out)
	if err == nil || !strings.Contains(out, cause) {
		s.t.Fatalf("got %v, want a failure with %q", err, cause)
	}
}
