package guides

import (
	"os"
	"regexp"
	"strings"

	"roster/integration/rig/manual"
	"roster/integration/rig/program"
	"roster/integration/rig/systemd"
)

// installer does what Stalwart's own installer does, with the program of the test.
const installer = `useradd --system --no-create-home --shell /usr/sbin/nologin stalwart
tar xzf stalwart.tar.gz -C /usr/local/bin
install -d -m 0750 -o stalwart -g stalwart /etc/stalwart /var/lib/stalwart /var/log/stalwart
echo VARIABLE >/etc/stalwart/stalwart.env
cat >/etc/systemd/system/stalwart.service <<END
[Service]
Type=TYPE
ExecStart=/usr/local/bin/stalwart --config=/etc/stalwart/config.json
EnvironmentFile=-/etc/stalwart/stalwart.env
User=stalwart
ExecReload=/bin/kill -HUP \$MAINPID
ReadWritePaths=/etc/stalwart /var/lib/stalwart /var/log/stalwart /shared
KillMode=process
KillSignal=SIGINT
Restart=on-failure
` + systemd.Sandbox + `[Install]
WantedBy=test.target
END
systemctl enable --now stalwart
curl -s --retry 60 --retry-delay 1 --retry-connrefused -o /dev/null http://127.0.0.1:8080/
`

// stalwartIsSetUp are the steps that give all nodes a Stalwart with a store. None serves mail yet.
var stalwartIsSetUp = []step{
	{page: stalwart, section: "1.", then: func(s *site) {
		s.storeNeedsALogin()
		kind := "notify"
		if os.Getenv("ROSTER_TEST_STALWART") == "" {
			kind = "exec"
		}
		script := strings.NewReplacer("VARIABLE", stalwartVariable(), "TYPE", kind).Replace(installer)
		s.changes = append(s.changes, "curl -fsSL https://get.stalw.art/install.sh | sh\n", script)
	}},
	{page: stalwart, section: "2."},
	{page: stalwart, section: "3.", with: "journalctl", then: func(s *site) {
		s.changes = append(s.changes, "-u admin ", "-u admin:"+s.printedValue(`password: (\w+)`)+" ")
	}},
	{page: stalwart, section: "3.", language: "json"},
	{page: stalwart, section: "3.", with: "@setup.json", then: func(s *site) {
		s.changes = append(s.changes, "-u admin@example.org ", "-u admin@example.org:"+s.printedValue(`"secret":"(\w+)"`)+" ")
		s.sh("mail-1", "touch -d yesterday /etc/stalwart/config.json", "") // as for a node that is added later
	}},
	{page: stalwart, section: "3.", with: "ssh mail-1"},
}

// stalwartJoins are the steps of the page on installing, with the flags of the guide for Stalwart.
var stalwartJoins = []step{
	{page: install, section: "1.", then: func(s *site) {
		flags := s.fromProse(stalwart, "`(--take-over .*?)` to each command")
		s.changes = append(s.changes, "--storage local", "--yes "+flags)
	}},
	{page: install, section: "2.", otherOutput: true},
	{page: install, section: "3.", otherOutput: true},
	{page: install, section: "4.", then: func(s *site) { s.until("mail-1", "roster node list", `\bup\b`, len(s.nodes)) }},
}

// stalwartGetsAccounts are the steps that add the certificate and the test account. The test adds ann and boss.
var stalwartGetsAccounts = []step{
	{page: stalwart, section: "6.", with: "x:Domain/get", then: func(s *site) {
		s.changes = append(s.changes, "DOMAIN-ID", s.printedValue(`"id":"(\w+)"`), "PROBE-PASSWORD", password)
	}},
	{page: stalwart, section: "6.", with: "x:Account/set", then: func(s *site) {
		const call = `curl -sS -u admin@example.org http://127.0.0.1:8080/jmap/ --json '{"using":["urn:stalwart:jmap"], "methodCalls":[["x:Account/set", {"create":{
			"ann":{"@type":"User", "name":"ann", "domainId":"DOMAIN-ID", "credentials":{"0":{"@type":"Password","secret":"YOUR-PASSWORD"}}},
			"boss":{"@type":"User", "name":"boss", "domainId":"DOMAIN-ID", "roles":{"@type":"Admin"},
				"credentials":{"0":{"@type":"Password","secret":"YOUR-PASSWORD"}}}}}, "0"]]}'`
		s.sh("mail-1", s.typed("mail-1", call), "")
	}},
}

// printedValue returns the first group of a pattern in the output of the last block.
func (s *site) printedValue(pattern string) string {
	s.t.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(s.output)
	if found == nil {
		s.t.Fatalf("the output lacks %s:\n%s", pattern, s.output)
	}
	return found[1]
}

// fromProse returns the first group of a pattern in the text of a page.
func (s *site) fromProse(page, pattern string) string {
	s.t.Helper()
	for _, line := range manual.Read(s.t, docs, page).Prose {
		if found := regexp.MustCompile(pattern).FindStringSubmatch(line.Text); found != nil {
			return found[1]
		}
	}
	s.t.Fatalf("%s lacks %s", page, pattern)
	return ""
}

func stalwartGuide() guide {
	g := guide{stalwart: program.V1, hosts: []string{"mail-1", "mail-2", "mail-3", "mail-4", "mail-5", "store", "lb", "lb-b"}}
	g = g.and(stalwartIsSetUp...).finally((*site).forgetATimeout).and(stalwartJoins...)
	g = g.and(step{page: stalwart, section: "5.", then: func(s *site) { s.open("993", s.nodes...); s.closePostgreSQL() }})
	g = g.and(stalwartGetsAccounts...).finally(func(s *site) {
		s.healthy()
		s.keeps("mail-5", "cat /etc/roster/agent.yaml; pgrep -x stalwart", s.typed("mail-5", "roster agent join - --start\n"))
	})
	g = g.and(goingLive...).finally(func(s *site) {
		s.effort.AtMost(s.t, manual.Effort{Commands: 45, Lines: 30})
		s.until("lb", "cat /etc/haproxy/haproxy.cfg", `server mail-1 10.0.0.11:443 .*verify required`, 6) // JMAP, WebDAV and Exchange have two backends each
		s.sh("store", "curl -fsS --retry 5 --retry-all-errors --user ann@example.org:"+password+" https://mail.example.org/jmap/session", "")
		for _, node := range s.nodes {
			s.sh(node, "cp /usr/local/bin/stalwart stalwart.new; echo >>stalwart.new", "")
		}
	})
	return g.and(step{page: daily, section: "A new version", then: func(s *site) {
		s.sh("mail-3", "cmp stalwart.new /proc/$(pgrep -x -o stalwart)/exe", "")
		s.sh("mail-2", "cmp /usr/local/bin/stalwart~ /proc/$(pgrep -x -o stalwart)/exe", "")
		s.healthy()
		for _, node := range s.nodes {
			s.sh(node, "umask 077; echo 'walnut 9 orbit lantern' >/etc/roster/new-password", "")
		}
	}}, step{page: daily, section: "A restart", then: func(s *site) {
		_ = s.logIn("mail-1").Close()
		s.healthy()
	}}, step{page: daily, section: "A call"}, step{page: daily, section: "A new password", then: func(s *site) {
		s.healthy()
		s.sh("mail-5", "grep -q walnut /etc/roster/stalwart-password; roster agent check", "")
	}})
}
