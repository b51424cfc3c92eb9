package guides

import (
	"fmt"
	"io"
	"strings"

	"roster/integration/rig/manual"
)

// daemons lists the main processes of a host's mail servers.
const daemons = "pgrep --parent 1 --list-name 'dovecot|master|apache2|radicale|stalwart'"

// dovecotAndPostfix follows the guide for running hosts, which must restart no daemon.
var dovecotAndPostfix = guide{hosts: []string{"mail-1", "mail-2", "mail-3"}, steps: []step{
	{page: postfix, section: "Install"},
	{page: postfix, section: "Submission", then: func(s *site) {
		s.open("587", s.nodes...)
		s.follow(manual.GuideBlock{Where: "each node", Text: daemons + " >before"})
	}},
	installPackage, firstMember, moreMembers,
	{page: joining, section: "1."},
	{page: joining, section: "2.", then: func(s *site) {
		for _, node := range s.nodes {
			s.serve(node, 4)
		}
	}},
	{page: joining, section: "3."},
	{page: joining, section: "4."},
	{page: joining, section: "5.", then: func(s *site) {
		s.healthy()
		s.follow(manual.GuideBlock{Where: "each node", Text: daemons + " | diff before -"})
	}},
}}

// adopting adopts five hosts on which daemons run, with one command each and no edited file.
var adopting = guide{hosts: []string{"mail-1", "mail-2", "mail-3", "mail-4", "mail-5"}, debian13: "mail-5", steps: []step{
	installPackage, firstMember,
	{page: dovecot, language: "sh", on: "mail-2"},
	{page: otherDaemon, section: "Radicale", language: "sh", on: "mail-2"},
	{page: otherDaemon, section: "Apache", language: "sh", on: "mail-1"},
	{page: otherDaemon, section: "Cyrus", language: "sh", on: "mail-3"},
	{page: postfix, section: "Install", on: "mail-1 and mail-5"},
	{page: postfix, section: "Submission", on: "mail-1 and mail-5"},
	{page: postfix, section: "A second instance", language: "sh", on: "mail-1", then: func(s *site) {
		for _, b := range manual.Guide(s.t, postfix) {
			if strings.HasPrefix(b.Section, "A second instance") && b.Language == "sh" {
				s.sh("mail-5", strings.ReplaceAll(b.Text, "postfix@postfix-out", "postfix@out"), "")
			}
		}
		s.sh("mail-4", stalwartUnderItsUnit, "")
		s.open("8080", "mail-4")
		s.open("5232", "mail-2")
		s.open("8443", "mail-3")
		s.open("2525", "mail-1", "mail-5")
		adopt(s)
	}},
	{page: postfix, section: "A second instance", language: "yaml", on: "mail-1"},
}}

// stalwartUnderItsUnit starts the fake as 0.16, with the listeners of a new database.
const stalwartUnderItsUnit = `install fake-stalwart /usr/local/bin/stalwart
echo {} >/etc/stalwart.json
(umask 077; echo ` + password + ` >/etc/roster/stalwart-password)
cat >/etc/systemd/system/stalwart.service <<END
[Service]
ExecStart=/usr/local/bin/stalwart --config=/etc/stalwart.json
Environment=FAKE_STORE=/var/lib/stalwart STALWART_RECOVERY_ADMIN=admin:` + password + `
StateDirectory=stalwart
END
systemctl start stalwart
`

func adopt(s *site) {
	answers := " --yes --balancer " + address("client") + " --storage local --admin admin --password-file /etc/roster/stalwart-password\n"
	services := map[string]int{"mail-1": 5, "mail-2": 3, "mail-3": 3, "mail-4": 6, "mail-5": 4}
	before := map[string]string{}
	for _, node := range s.nodes {
		before[node], _ = s.try(node, daemons, "")
		s.sh(node, "roster agent join "+s.tokens["agent"]+" --start --act --host "+address(node)+answers+"cat /etc/roster/agent.yaml\n", "")
	}
	for _, node := range s.nodes {
		s.sh(node, "roster agent check\nsystemctl is-enabled roster-agent roster-gate\n", "")
		s.serve(node, services[node])
	}
	s.until("mail-5", "systemctl show --property=Before roster-gate", `postfix@out\.service`, 1)
	s.sh("mail-1", "roster topology import -f mail.yaml\nroster topology apply -f mail.yaml --yes\n", "")
	for _, node := range s.nodes {
		s.sh("mail-1", "roster node activate "+node+"\n", "")
	}
	s.healthy()
	for _, node := range s.nodes {
		s.serve(node, services[node])
		if answer := s.askAsBalancer(node, "other"); !strings.HasPrefix(answer, "down #") {
			s.t.Errorf("%s tells its balancer %q", node, answer)
		}
		if after, _ := s.try(node, daemons, ""); after == "" || after != before[node] {
			s.t.Errorf("the daemons of %s are\n%sand were\n%s", node, after, before[node])
		}
	}
}

// askAsBalancer returns what a node's agent says about a service.
func (s *site) askAsBalancer(node, service string) string {
	conn, err := s.nets["client"].Dial(address(node) + ":7410")
	if err != nil {
		s.t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	_, _ = fmt.Fprintln(conn, service) // the answer shows a failure
	answer, _ := io.ReadAll(conn)
	return string(answer)
}
