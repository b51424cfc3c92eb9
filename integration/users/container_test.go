package users

import (
	"os"
	"time"

	"roster/integration/rig/netns"
	"roster/integration/rig/systemd"
)

// boot boots a container with the files below root and Roster's units.
func (s *fixture) boot(root, name string) *host {
	s.t.Helper()
	files := map[string]string{
		"/etc/hosts":                                          "127.0.0.1 localhost " + name + "\n",
		"/etc/systemd/system/console.service":                 "[Service]\nExecStart=/shared/bin/console\n",
		"/etc/systemd/system/roster-agent.service.d/log.conf": "[Service]\nStandardOutput=append:/shared/log/" + name + ".agent\n",
	}
	for _, unit := range []string{"roster-agent.service", "roster-gate.service"} {
		text, err := os.ReadFile("../../scripts/packages/units/" + unit)
		must(s.t, err)
		files["/usr/lib/systemd/system/"+unit] = string(text)
	}
	on := s.Network.Host()
	system := systemd.BootSharing(s.t, root, s.shared, on, files, "console.service")
	h := &host{t: s.t, name: name, address: on.Address, reboot: system.Reboot}
	h.powerOff = func() {
		// The link goes first, since a host without power closes no connection.
		on.Run("ip", "link", "set", "eth0", "down")
		on.Crash()
	}
	h.until("hostname " + name + "; hostname >/etc/hostname; ln -sf /shared/bin/roster /usr/bin/roster")
	return h
}

// addContainer adds a host on which Dovecot runs, and no agent yet.
func (s *fixture) addContainer(root string) *host { return s.addContainerAs(root, s.nextName()) }

func (s *fixture) addContainerAs(root, name string) *host {
	s.t.Helper()
	h := s.boot(root, name)
	s.configure(h, "maildir")
	h.sh("systemctl add-wants test.target dovecot roster-agent; systemctl start dovecot")
	s.watch(h, 100*time.Millisecond)
	return h
}

// addNodes adds containers with active agents.
func (s *fixture) addNodes(root string, count int) {
	s.t.Helper()
	for range count {
		h := s.addContainer(root)
		h.sh("roster agent join " + s.Token("agent") + " --storage nfs-1 --host " + h.address + " --balancer " + netns.Hub)
		h.sh("roster agent enable --act")
	}
	s.must(append([]string{"node", "activate"}, names(s.nodes[len(s.nodes)-count:])...)...)
}
