package guides

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"roster/integration/rig/manual"
)

const (
	maintenancePage = "docs/operate/maintenance.md"
	// operatorsTools are what the page's script and playbook need.
	operatorsTools = "jq uuid-runtime ansible-core python3-apt"
)

// maintaining has two mail nodes. The host store is the operator's machine, and runs the member.
var maintaining = guide{hosts: []string{"mail-1", "mail-2", "store"}, steps: []step{
	installPackage,
	{page: install, section: "1.", on: "store", then: func(s *site) {
		s.setUpForMaintenance(operatorsTools)
		s.followMaintenance()
	}},
}}

// recipes returns the blocks of a page that contain a text.
func recipes(t *testing.T, page, with string) (texts []string) {
	t.Helper()
	for _, b := range manual.Read(t, docs+"/..", page).Blocks {
		if strings.Contains(b.Text, with) {
			texts = append(texts, b.Text)
		}
	}
	if len(texts) == 0 {
		t.Fatalf("%s has no block with %q", page, with)
	}
	return texts
}

// hurried adds the answer to the question, and a short bake time.
var hurried = strings.NewReplacer(
	"maintenance run ", "maintenance run --yes --bake 1s ",
	`"settings": {`, `"settings": {"bake_duration": "1s", `,
	"{settings: {", "{settings: {bake_duration: 1s, ",
)

func (s *site) recipe(page, with string) string {
	return hurried.Replace(recipes(s.t, page, with)[0])
}

func (s *site) setUpForMaintenance(tools string) {
	s.sh("store", `apt-get install --no-install-recommends `+tools+`
		echo "`+address("store")+` m1.example.org" >>/etc/hosts
		roster init --cluster mail --name m1 --address m1.example.org:7401 --raft-address m1.example.org:7400
		echo 'ROSTER_SERVER_FLAGS="--http-listen m1.example.org:7402"' >>/etc/roster/server.env
		systemctl enable --now roster-server
		mkdir -p /etc/ansible .config
		printf 'mail-1\nmail-2\n' >/etc/ansible/hosts`, "")
	s.until("store", fmt.Sprintf("roster token create agent --uses %d >/shared/token && echo made", len(s.nodes)), "(?m)^made", 1)
	s.sh("store", "roster user create anna --role admin; rm -rf .config/roster; mv anna .config/roster; cat /shared/token", "")
	for _, node := range s.nodes {
		s.sh(node, `apt-get install --no-install-recommends postfix python3-apt
			echo "`+address("store")+` m1.example.org" >>/etc/hosts
			roster agent join `+s.tokens["agent"]+` --host `+address(node)+`
			roster agent enable --act
			systemctl add-wants test.target roster-agent.service # these hosts boot no multi-user.target
			echo 'deb [trusted=yes] file:/shared/archive ./' >/etc/apt/sources.list
			rm -f /etc/apt/apt.conf.d/yes`, "")
		s.until("store", "roster node get -o json "+node, `"state":\s*"serving"`, 2)
	}
	s.sh("store", `cat >mail.yaml; roster topology apply -f mail.yaml --yes`,
		"name: all\npolicy: {drain_delay: 0s}\npools: [{name: mx, services: [smtp-inbound, smtp-outbound], all: true}]\n")
	s.publishKernel(1)
	for _, node := range s.nodes {
		s.sh("store", "roster node activate "+node, "")
		s.sh(node, "apt-get update; apt-get -y install linux-image-test", "")
	}
}

// publishKernel puts a kernel into the hosts' archive as Debian does: it is a new package, on
// which the next version of an installed package depends.
func (s *site) publishKernel(version int) {
	s.sh("store", fmt.Sprintf(`v=%d; mkdir -p /shared/archive; cd /shared/archive; : >Packages
		publish() {
			mkdir -p "/tmp/$1/DEBIAN"
			printf 'Package: %%s\nVersion: %%s\nArchitecture: all\nMaintainer: test\nDescription: test\n%%b' "$1" $v "$2" >"/tmp/$1/DEBIAN/control"
			deb=$1_$v.deb
			dpkg-deb --build "/tmp/$1" "$deb"
			{ dpkg-deb --field "$deb"; echo "Filename: ./$deb"; stat -c 'Size: %%s' "$deb"; echo "SHA256: $(sha256sum <"$deb" | cut -c-64)"; echo; } >>Packages
		}
		mkdir -p /tmp/linux-image-$v-test/boot
		touch -d 2020-01-01 /tmp/linux-image-$v-test/boot/vmlinuz-$v-test
		publish linux-image-$v-test ""
		publish linux-image-test "Depends: linux-image-$v-test\n"`, version), "")
}

// job is one maintenance, with its expected effect.
type job struct {
	name, commands string
	// held is the host that takes no new kernel, if any.
	held     string
	rebooted []string
}

func (s *site) followMaintenance() {
	s.sh("store", "cat >maintain.sh", s.recipe(maintenancePage, "uuidgen"))
	for _, name := range []string{"maintain.yml", "next-node.yml"} {
		text, err := os.ReadFile(docs + "/../scripts/examples/ansible/" + name)
		if err != nil {
			s.t.Fatal(err)
		}
		s.sh("store", "cat >"+name, hurried.Replace(string(text)))
	}
	s.sh("store", "cat >upgrade.yml", "[{hosts: all, tasks: [{apt: {upgrade: safe, update_cache: true}}, {reboot: {}}]}]")
	const script, playbook = "bash maintain.sh", "ansible-playbook maintain.yml"
	for i, j := range []job{
		{name: "a kernel", commands: s.recipe(maintenancePage, "--reboot -- ssh"), rebooted: s.nodes},
		{name: "only if needed", commands: s.recipe(maintenancePage, "--no-reboot-code"), held: "mail-1", rebooted: []string{"mail-2"}},
		{name: "the playbook", commands: playbook, held: "mail-2", rebooted: []string{"mail-1"}},
		{name: "a playbook as the command", commands: s.recipe(maintenancePage, "--limit {node}"), rebooted: s.nodes},
		{name: "the script, while its member is away", commands: `(
			until roster maintenance status | grep -q returning; do sleep 0.3; done
			systemctl stop roster-server; sleep 4; systemctl start roster-server
		) & ` + script},
	} {
		s.runJob(j, i+2)
	}

	// apt fails on the first node. No other node is taken.
	s.sh("mail-1", "echo broken >/etc/apt/sources.list.d/broken.list", "")
	for _, commands := range []string{script, playbook, s.recipe(maintenancePage, "--no-reboot-code")} {
		if out, err := s.try("store", commands, ""); err == nil {
			s.t.Fatalf("apt failed, and this succeeded:\n%s\n%s", commands, out)
		}
		s.maintenanceIs("stopped working pending")
		s.open("25", "mail-2")
		s.sh("store", "roster maintenance abort", "")
	}
}

// runJob publishes a kernel, and checks which hosts have it and have rebooted after the job.
func (s *site) runJob(j job, kernel int) {
	s.t.Log(j.name)
	s.publishKernel(kernel)
	boots := map[string]string{}
	for _, node := range s.nodes {
		s.hosts[node].Run("apt-mark", map[bool]string{true: "hold", false: "unhold"}[node == j.held], "linux-image-test")
		boots[node] = s.bootID(node)
	}
	s.sh("store", j.commands, "")
	s.maintenanceIs("done" + strings.Repeat(" done", len(s.nodes)))
	s.open("25", s.nodes...)
	for _, node := range s.nodes {
		if out, err := s.try(node, fmt.Sprintf("ls /boot; test -e /boot/vmlinuz-%d-test", kernel), ""); (err == nil) == (node == j.held) {
			s.t.Errorf("%s: the new kernel is %d, and %s has:\n%s", j.name, kernel, node, out)
		}
		if rebooted := s.bootID(node) != boots[node]; rebooted != slices.Contains(j.rebooted, node) {
			s.t.Errorf("%s: %s has rebooted: %v", j.name, node, rebooted)
		}
	}
}

func (s *site) bootID(node string) string {
	return s.hosts[node].Run("cat", "/proc/sys/kernel/random/boot_id")
}

// maintenanceIs waits for the state of the maintenance, followed by the phases of its nodes.
func (s *site) maintenanceIs(want string) {
	s.t.Helper()
	s.until("store", `roster maintenance status -o json | jq -r '.maintenance | [.state, .nodes[].phase] | join(" ")'`, "(?m)^"+want+"$", 1)
}

// The reference of the command line has the examples of the help texts.
func TestEveryUpgradeInTheManualIsTheTestedOne(t *testing.T) {
	const tested = "apt-get update && apt-get -y --with-new-pkgs upgrade"
	recipes(t, maintenancePage, tested)
	for _, page := range manual.Pages(t, docs+"/..") {
		for _, b := range page.Blocks {
			if untested := anyUpgrade.FindString(strings.ReplaceAll(b.Text, tested, "")); untested != "" {
				t.Errorf("%s:%d has `%s`, not `%s`", page.Path, b.Number, untested, tested)
			}
		}
	}
}

var anyUpgrade = regexp.MustCompile(`apt(-get)? [^&|\n]*upgrade\b`)
