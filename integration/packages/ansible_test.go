package packages

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"roster/integration/rig/await"
	"roster/integration/rig/manual"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
)

// The inventory and the command are those of the manual. Without Ansible, the test fails.
func TestTheAnsibleRoleMakesAClusterOnce(t *testing.T) {
	require.Slow(t)
	require.Systemd(t)
	if _, err := exec.LookPath("ansible-playbook"); err != nil {
		t.Fatal("ansible-playbook is not installed; fix: make setup")
	}
	deb := build(t, "1.0.0")
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	page := manual.Read(t, "../..", "docs/start/install.md").Section(t, "With Ansible")
	dir, blocks := t.TempDir(), page.Blocks
	write := func(name, text string) {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o700)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.CopyFS(dir+"/scripts/packages", os.DirFS("../../scripts/packages")); err != nil {
		t.Fatal(err)
	}
	write("roster.deb", read(t, deb))
	write("hosts.yaml", blocks[0].Text)
	write("ansible.cfg", "[defaults]\nremote_user = root\n[ssh_connection]\npipelining = true\ntransfer_method = piped\n")
	write("agent.yaml", "node: mail-3\ndir: /var/lib/roster/agent\nmode: observe\nzone: copied\n")
	write("host_vars/mail-3/config.yaml", "roster_agent_config: "+dir+"/agent.yaml")
	var hosts []*systemd.Host
	for _, name := range []string{"mail-1", "mail-2", "mail-3", "mail-4"} {
		on := network.Host()
		h := systemd.Boot(t, on, map[string]string{"/etc/hosts": "127.0.0.1 localhost " + name + "\n"})
		h.Run("hostname", name)
		// This script replaces ssh. Its last argument is the command.
		write(name, "#!/bin/bash\nexec "+h.Command("sh", "-c").String()+` "${@: -1}"`)
		write("host_vars/"+name+"/host.yaml", fmt.Sprintf("ansible_ssh_executable: %s/%s", dir, name))
		if name == "mail-2" {
			write("host_vars/mail-2/member.yaml", "{roster_name: second, roster_address: "+on.Address+"}")
		}
		hosts = append(hosts, h)
	}

	play := func(acts bool, want string) string {
		t.Helper()
		cmd := exec.Command("sh", "-c", fmt.Sprint(strings.TrimSpace(blocks[1].Text), " -e roster_agent_acts=", acts))
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		for i, h := range hosts {
			if got := h.Run("stat", "-c", "%a %G", "/etc/roster/agent.yaml"); got != "640 roster-agent" {
				t.Errorf("mail-%d: the mode and the group of the config are %q", i+1, got)
			}
			const facts = "echo $(systemctl is-enabled roster-gate; systemctl is-active roster-gate; stat -c %U /proc/$(systemctl show -P MainPID roster-agent))"
			if got := h.Run("sh", "-c", facts); got != want {
				t.Errorf("mail-%d: the gate and the agent's user are %q, want %q", i+1, got, want)
			}
		}
		return string(out)
	}
	wrong := exec.Command("sh", "-c", strings.TrimSpace(blocks[1].Text)+" --limit mail-1 -e roster_agent_flags=--mistyped")
	wrong.Dir = dir
	if out, err := wrong.CombinedOutput(); err == nil || !strings.Contains(string(out), "unknown flag: --mistyped") {
		t.Errorf("a join that fails ends with %v:\n%s", err, out)
	}
	if first := play(false, "disabled inactive roster-agent"); strings.Count(first, " failed=0 ") != len(hosts) {
		t.Errorf("the first run ends with:\n%s", first)
	}
	play(true, "enabled active root")
	if again := play(true, "enabled active root"); strings.Count(again, " changed=0 ") != len(hosts) {
		t.Errorf("the last run changed something:\n%s", again)
	}
	await.Within(t, bound, pace, "all have joined", func() error {
		return hosts[0].Command("sh", "-ec", `test $(roster member list -o json | grep -c '"voter": true') = 3
			roster member list | grep second; roster node get mail-4; roster node get mail-1; roster node get mail-2; roster node get mail-3 | grep copied`).Run()
	})
}
