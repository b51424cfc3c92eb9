package guides

import (
	"context"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"

	"roster/integration/rig/program"
	"roster/integration/rig/testmail"
	"roster/proto/pause"
	"roster/proto/reasons"
)

const containers = "mail-servers/stalwart/containers.md"

// inContainers follows the guide for containers, with Podman.
func inContainers() guide {
	var before []string
	var stopClient func()
	return guide{stalwart: program.V1, hosts: []string{"mail-1", "mail-2", "mail-3", "store", "lb"}, steps: []step{
		installPackage, firstMember, moreMembers,
		{page: stalwart, section: "1.", then: (*site).configurePodman},
		{page: containers, section: "1.", then: (*site).makeImages},
		{page: containers, section: "2."},
		{page: containers, section: "3.", then: func(s *site) { before = s.startRoles() }},
		{page: containers, section: "4.", then: func(s *site) {
			s.until("mail-1", "roster agent check || true", `role of this Stalwart does not exist yet`, 1)
			if os.Getenv("ROSTER_TEST_STALWART") == "" {
				s.changes = append(s.changes, "pop3, managesieve, ", "") // the fake has neither
			}
		}},
		{page: containers, section: "5.", then: func(s *site) {
			s.tasksArePlaced()
			if now := s.startRoles(); !slices.Equal(now, before) {
				s.t.Errorf("containers have restarted: their roles are %v, and were %v", now, before)
			}
		}},
		{page: install, section: "1.", on: "lb", then: (*site).installHAProxy},
		{page: running, section: "4.", then: func(s *site) { stopClient = s.keepLoggingIn("lb") }},
		{page: containers, section: "A new version", then: func(s *site) {
			stopClient()
			s.tasksArePlaced()
			if now := s.startRoles(); slices.ContainsFunc(now, func(role string) bool { return slices.Contains(before, role) }) {
				s.t.Errorf("a container was not replaced: the roles are %v, and were %v", now, before)
			}
			s.restartWithoutAgents()
			s.tasksArePlaced()
			s.addScriptLater("mail-3")
			s.tasksArePlaced()
		}},
	}}
}

// configurePodman lets Podman run on hosts that are containers themselves, with their files on an overlay.
func (s *site) configurePodman() {
	for _, node := range s.nodes {
		s.sh(node, "mkdir /etc/containers; cat >/etc/containers/storage.conf", `[storage]
			driver = "vfs"
			runroot = "/run/containers/storage"
			graphroot = "/var/lib/containers/storage"`)
		s.sh(node, "cat >/etc/containers/containers.conf", `[containers]
			cgroups = "disabled"
			keyring = false
			default_ulimits = []
			volumes = ["/shared:/shared"] # the fake's store`)
	}
}

// makeImages gives each node an image under the name of the makers' one, with the same user, paths and
// command. It has the test's Stalwart, and the host's shell.
func (s *site) makeImages() {
	for _, node := range s.nodes {
		s.sh(node, `
			mkdir -p image/usr/local/bin image/var/lib/stalwart
			mkdir -m 1777 image/tmp
			tar xzf stalwart.tar.gz -C image/usr/local/bin
			tools="/bin/sh /bin/cut /bin/cat"
			libraries=$( (ldd $tools image/usr/local/bin/stalwart || true) | grep -o '/lib[^ ]*' | sort -u)
			cp --parents --dereference $tools $libraries /etc/ssl/certs/ca-certificates.crt image
			setcap cap_net_bind_service=+ep image/usr/local/bin/stalwart
			tar c --xattrs -C image . | podman import --quiet --change 'USER 2000:2000' --change 'ENV `+stalwartVariable()+`' \
				--change 'ENTRYPOINT ["/usr/local/bin/stalwart"]' --change 'CMD ["--config", "/etc/stalwart/config.json"]' \
				- docker.io/stalwartlabs/stalwart:v`+program.V1+`
			rm -r image`, "")
	}
}

// startRoles returns the role of each node's process.
func (s *site) startRoles() (all []string) {
	for _, node := range s.nodes {
		out := s.sh(node, `tr '\0' '\n' </proc/$(podman inspect --format '{{.State.Pid}}' stalwart)/environ | sed -n s/^STALWART_ROLE=//p`, "")
		all = append(all, strings.TrimSpace(out))
	}
	return all
}

// listRoles prints the roles in Stalwart's database.
const listRoles = `curl -sS -u boss@example.org:` + password + ` http://127.0.0.1:8080/jmap/ --json '{"using":` +
	`["urn:ietf:params:jmap:core","urn:stalwart:jmap"], "methodCalls":[["x:ClusterRole/get",{"ids":null},"0"]]}'`

// tasksArePlaced waits until Stalwart has only the roles of the running processes, and they lack the
// tasks that the guide's pools give to other nodes.
func (s *site) tasksArePlaced() {
	s.t.Helper()
	for _, role := range s.startRoles() {
		s.until("mail-1", listRoles, regexp.QuoteMeta(`"`+role+`"`), 1)
	}
	s.until("mail-1", listRoles, `"roster-\d`, len(s.nodes))
	s.until("mail-1", listRoles, `sets this role`, len(s.nodes))
	s.until("mail-1", "roster status", `· no changes pending ·`, 1)
	for task, lacking := range map[string]int{"outboundMta": 1, "taskScheduler": 2} {
		s.until("mail-1", listRoles, task, lacking)
	}
	s.healthy()
}

// restartWithoutAgents restarts all containers while no agent runs. Each must deliver what it accepts,
// also the one that had lost the task of sending.
func (s *site) restartWithoutAgents() {
	for _, node := range s.nodes {
		s.sh(node, "systemctl stop roster-agent", "")
	}
	for _, node := range s.nodes {
		s.sh(node, "podman stop stalwart", "")
	}
	ann := "curl -sS --insecure --user ann@example.org:" + password
	for _, node := range s.nodes { // it runs alone, so no other node can deliver for it
		s.sh(node, "podman start stalwart", "")
		s.until(node, ann+" imaps://127.0.0.1 --request NOOP && echo works", "(?m)^works", 1)
		s.sh(node, ann+" smtps://127.0.0.1/client.example.org --mail-from ann@example.org --mail-rcpt ann@example.org -T -",
			"From: ann@example.org\r\nSubject: from "+node+"\r\n\r\nHello\r\n")
		s.until(node, ann+" imaps://127.0.0.1 --request 'EXAMINE INBOX'", `\* `+strings.TrimPrefix(node, "mail-")+` EXISTS`, 1)
		s.sh(node, "podman stop stalwart", "")
	}
	for _, node := range s.nodes {
		s.sh(node, "podman start stalwart; systemctl start roster-agent", "")
	}
}

// addScriptLater runs a container without the script, and then follows the guide for those that run already.
func (s *site) addScriptLater(node string) {
	maintenance := s.recipe("docs/"+containers, "--force-recreate")
	maintenance = strings.Replace(maintenance, " -- ", " --nodes "+node+" -- ", 1)
	s.sh(node, "sed -i s/entrypoint/#entrypoint/ /etc/stalwart/compose.yaml", "")
	s.sh("mail-1", maintenance, "")
	s.until("mail-1", "roster status | tr -s ' \\n' ' '", "has no STALWART_ROLE", 1)
	s.until(node, "roster agent check | tr -s ' \\n' ' '", "has no STALWART_ROLE", 1)
	s.sh("mail-1", "roster status\n", "")
	s.healthy()

	s.sh(node, "sed -i s/#entrypoint/entrypoint/ /etc/stalwart/compose.yaml", "")
	s.until("mail-1", "roster node ok-to-stop -o json "+node, reasons.GoesOnSending, 1)
	s.sh("mail-1", strings.Replace(maintenance, " -- ", " --allow-stop -- ", 1), "")
}

// keepLoggingIn lets a client log in at a host until stop is called. No login may fail.
func (s *site) keepLoggingIn(host string) (stop func()) {
	_ = s.logIn(host).Close()
	client := testmail.Dialer{Connect: s.nets["client"].Dial, Patience: bound / 2, TLS: testmail.AnyCertificate()}
	ctx, cancel := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		logins := 0
		for ; pause.For(ctx, pace); logins++ {
			if session, err := client.Login(address(host)+":993", "ann@example.org", password); err != nil {
				s.t.Errorf("a login at %s has failed: %v", host, err)
			} else {
				_ = session.Close()
			}
		}
		s.t.Logf("the client has tried %d logins", logins)
	})
	stop = func() { cancel(); running.Wait() }
	s.t.Cleanup(stop)
	return stop
}
