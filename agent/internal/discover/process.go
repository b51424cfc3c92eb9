package discover

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"roster/agent/daemon/procfs"
	"roster/agent/daemon/sockets"
)

// process is the first process of a daemon.
type process struct {
	procfs.ID
	kind string
}

// processes returns the daemons of this host and its containers, sorted by kind and config.
func processes() (found []process, err error) {
	for _, id := range procfs.All() {
		p := process{id, kindOf(id)}
		if parent, err := id.Parent(); p.kind == "" || err == nil && kindOf(parent) == p.kind {
			continue
		}
		switch _, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/net", id.PID)); {
		case os.IsPermission(err):
			return nil, fmt.Errorf("%s runs as process %d, which this user may not inspect\n  fix: run this command as root", p.kind, id.PID)
		case err == nil && (!p.hasOwn("net") || p.contained()):
			found = append(found, p)
		}
	}
	slices.SortStableFunc(found, func(a, b process) int {
		return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.Environment("MAIL_CONFIG"), b.Environment("MAIL_CONFIG")))
	})
	return found, nil
}

// hasOwn reports whether the process is in another namespace of this kind than the caller.
func (p process) hasOwn(namespace string) bool {
	ours, _ := os.Readlink("/proc/self/ns/" + namespace)
	its, _ := os.Readlink(fmt.Sprintf("/proc/%d/ns/%s", p.PID, namespace))
	return its != ours
}

// contained reports whether the process runs in a container. Units have their own mounts
// too, but not their own process ids.
func (p process) contained() bool { return p.hasOwn("pid") }

// publishers returns the processes with which Docker holds the published ports of a container.
func (p process) publishers() (found []process) {
	if !p.hasOwn("net") {
		return nil
	}
	routes, _ := os.ReadFile(fmt.Sprintf("/proc/%d/net/fib_trie", p.PID))
	words := strings.Join(strings.Fields(string(routes)), " ")
	for _, id := range procfs.All() {
		proxy := process{ID: id}
		if filepath.Base(id.Program()) == "docker-proxy" && strings.Contains(words, " "+proxy.flag("-container-ip")+" /32 host LOCAL") {
			found = append(found, proxy)
		}
	}
	return found
}

func argvOf(id procfs.ID) []string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", id.PID)) // it may have ended
	return strings.Split(string(text), "\x00")
}

func kindOf(id procfs.ID) string {
	argv := argvOf(id)
	program := cmp.Or(id.Program(), argv[0])
	switch name := filepath.Base(program); {
	case name == "stalwart", name == "stalwart-mail":
		return "stalwart"
	case name == "dovecot":
		return name
	case name == "master" && strings.Contains(program, "postfix"):
		return "postfix"
	case name == "cyrmaster", name == "master" && strings.Contains(program, "cyrus"):
		return "cyrus"
	case name == "apache2", name == "httpd" && !strings.Contains(program, "cyrus"):
		return "apache"
	case strings.HasPrefix(name, "python") && slices.ContainsFunc(argv[:min(4, len(argv))], func(word string) bool { return filepath.Base(word) == "radicale" }):
		return "radicale"
	}
	return ""
}

// flag returns the value of the first of these flags that the process was started with.
func (p process) flag(names ...string) string {
	argv := argvOf(p.ID)
	for i, word := range argv {
		if name, value, joined := strings.Cut(word, "="); joined && slices.Contains(names, name) {
			return value
		} else if slices.Contains(names, word) && i+1 < len(argv) {
			return argv[i+1]
		}
	}
	return ""
}

// unit returns the systemd unit that runs the daemon, or "". A daemon that somebody started
// by hand is in the unit of a shell or an agent, which must not count. Below a script, only a
// unit with the daemon's name counts.
func (p process) unit() string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", p.PID))
	parent, _ := p.Parent()
	for line := range strings.Lines(string(text)) {
		name := filepath.Base(strings.TrimSpace(line))
		if (parent.PID == 1 || strings.Contains(name, p.kind)) && strings.Contains(line, "/system.slice/") && strings.HasSuffix(name, ".service") &&
			!slices.Contains([]string{"roster-agent.service", "ssh.service", "sshd.service", "cron.service", "rc-local.service"}, name) {
			return name
		}
	}
	return ""
}

// listens returns the addresses at which the process listens.
func (p process) listens(all []sockets.Socket) (addresses []netip.AddrPort) {
	for _, s := range all {
		if sockets.Held(p.PID, []sockets.Socket{s}) {
			addresses = append(addresses, netip.AddrPortFrom(s.IP, uint16(s.Port)))
		}
	}
	return addresses
}

// output runs a daemon's tool that prints settings. It never runs a program that it found
// in the process table, since any user can start a process with such a name.
func output(ctx context.Context, tool string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	if _, err := exec.LookPath(tool); err != nil {
		tool = filepath.Join("/usr/sbin", tool)
	}
	cmd := exec.CommandContext(ctx, tool, args...)
	var errs strings.Builder
	cmd.Stderr = &errs
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w: %s\n  fix: correct the daemon's config, or write the agent's config yourself", tool, strings.Join(args, " "), err, strings.TrimSpace(errs.String()))
	}
	return string(out), nil
}
