package guides

import (
	"fmt"

	"roster/integration/rig/manual"
)

// installing takes five hosts to three members and five nodes. Then it replaces a member and the authority.
var installing = guide{hosts: []string{"mail-1", "mail-2", "mail-3", "mail-4", "mail-5"}, steps: []step{
	{page: install, section: "1.", then: (*site).doubtsAreRefused},
	{page: install, section: "2."},
	{page: install, section: "3."},
	{page: install, section: "4.", then: func(s *site) {
		s.effort.AtMost(s.t, manual.Effort{Commands: 10})
		s.until("mail-3", "roster status", "5 of 5 nodes and 3 of 3 members", 1)
		s.serve("mail-2", 2)
		s.until("mail-1", "roster member list", `10\.0\.0\.1[123]:740[01]`, 6)
		s.sh("mail-3", s.lastPrinted("roster join"), "") // it may be repeated
		s.onlyRootIsAnAdmin("mail-1", "mail-2", "mail-3")
		s.replaceMember()
		s.renewForPrometheus()
	}},
}}

// doubtsAreRefused gives the hosts the line that Debian writes for their own name. mail-1 gets a second address.
func (s *site) doubtsAreRefused() {
	for _, host := range s.nodes {
		s.sh(host, `printf '127.0.0.1 localhost\n127.0.1.1 %s\n' $(hostname) >/etc/hosts`, "")
	}
	s.fails("mail-1", "roster init --cluster mail --start --agent", "--address 10.0.0.11")
	s.nets["mail-1"].Run("ip", "address", "delete", s.nets["mail-1"].Address+"/24", "dev", "eth0")

	s.sh("mail-1", "apt install dovecot-imapd", "")
	s.fails("mail-1", "roster init --cluster mail --start --agent", "--storage")
	s.sh("mail-1", "test ! -e /var/lib/roster/member -a ! -e /etc/roster/agent.yaml", "")
	s.sh("mail-2", "apt install postfix", "")
}

func (s *site) onlyRootIsAnAdmin(members ...string) {
	s.t.Helper()
	for _, host := range members {
		s.until(host, "roster token create agent && env -u HOME roster token create agent && echo done", "(?m)^done", 1)
		s.until(host, "roster event list -o json | grep -m1 admin/root-of-"+host, "root-of", 1)
		s.sh(host, "! runuser -u roster-agent -- env -u HOME roster member list --member "+address(host)+":7401", "")
		s.fails(host, "runuser -u roster-agent -- cat /var/lib/roster/member/root/certificate.pem", "Permission denied")
	}
}

// replaceMember lets mail-4 replace mail-1, which alone serves HTTP. Then mail-3 leaves by its own command.
func (s *site) replaceMember() {
	s.sh("mail-1", `echo 'ROSTER_SERVER_FLAGS="--http-listen 10.0.0.11:7402"' >/etc/roster/server.env; systemctl restart roster-server`, "")
	s.until("mail-2", "roster member list -o json", `"http_listen": *"7402"`, 1)
	s.sh("mail-1", "systemctl stop roster-server", "")
	s.onlyRootIsAnAdmin("mail-1") // it calls the others
	s.sh("mail-2", "roster token create member --uses 2", "")
	s.sh("mail-4", s.typed("mail-4", "roster join - --start --replace mail-1\n"), "")
	s.until("mail-4", "roster member list", "mail-1", 0)
	s.fails("mail-1", "roster token create agent", "revoked")

	s.sh("mail-3", "roster member leave mail-3 --yes", "")
	s.until("mail-4", "roster member list", "mail-3", 0)
	s.fails("mail-3", "roster token create agent", "revoked")
	s.sh("mail-1", s.typed("mail-1", "rm -r /var/lib/roster/member; roster join - --start\n"), "")
	s.onlyRootIsAnAdmin("mail-1", "mail-4")
}

// renewForPrometheus follows the recipe on mail-5, and replaces the authority.
func (s *site) renewForPrometheus() {
	const folder = "/etc/roster/prometheus/roster"
	recipe := manual.Read(s.t, docs, "operate/security.md").Section(s.t, "Scripts and Prometheus").Blocks
	s.sh("mail-2", recipe[0].Text+"mv prometheus /shared/", "")
	s.sh("mail-5", "useradd --system prometheus; mv /shared/prometheus .\n"+recipe[1].Text, "")
	scrape := fmt.Sprintf("runuser -u prometheus -- curl -fsS --cacert %s/ca.pem --cert %[1]s/certificate.pem https://10.0.0.14:7402/metrics >/dev/null && echo done", folder)
	s.until("mail-5", scrape, "(?m)^done", 1)

	s.sh("mail-2", "roster ca rotate", "")
	s.until("mail-2", `roster ca status -o json | tr -d ' \n'`, `"issues":false\},.*"waiting_members":\[\],"waiting_nodes":\[\].*"waiting_users":\["admin"\]`, 1)
	s.sh("mail-2", "roster ca rotate --skip-waiting --yes", "")
	s.until("mail-5", "grep -c BEGIN "+folder+"/ca.pem", "^1", 1)
	s.until("mail-5", scrape, "(?m)^done", 1)
	s.onlyRootIsAnAdmin("mail-1", "mail-2", "mail-4")

	s.sh("mail-5", "apt-get purge roster; ! ls /etc/systemd/system/*/roster-renew*", "")
	s.fails("mail-5", "systemctl is-active roster-renew@prometheus", "inactive")
}
