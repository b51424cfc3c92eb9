package discover

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"roster/agent/daemon/sockets"
	"roster/agent/host/formerunit"
	"roster/agent/host/procfs"
)

// Process is the first process of a daemon.
type Process struct {
	procfs.ID
	kind string
}

// processes returns the daemons of this host and its containers, sorted by kind and config.
func processes(kinds map[string]Kind) (found []Process, err error) {
	for _, id := range procfs.All() {
		p := Process{id, kindOf(id, kinds)}
		if parent, err := id.Parent(); p.kind == "" || err == nil && kindOf(parent, kinds) == p.kind {
			continue
		}
		switch _, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/net", id.PID)); {
		case os.IsPermission(err):
			return nil, fmt.Errorf("%s runs as process %d, which this user may not inspect\n  fix: run this command as root", p.kind, id.PID)
		case err == nil && (!p.hasOwn("net") || p.contained()):
			found = append(found, p)
		}
	}
	slices.SortStableFunc(found, func(a, b Process) int {
		if kind, several := kinds[a.kind].(Instances); several && a.kind == b.kind {
			return cmp.Compare(kind.Instance(a), kind.Instance(b))
		}
		return cmp.Compare(a.kind, b.kind)
	})
	return found, nil
}

// hasOwn reports whether the process is in another namespace of this kind than the caller.
func (p Process) hasOwn(namespace string) bool {
	ours, _ := os.Readlink("/proc/self/ns/" + namespace)
	its, _ := os.Readlink(fmt.Sprintf("/proc/%d/ns/%s", p.PID, namespace))
	return its != ours
}

// contained reports whether the process runs in a container. Units have their own mounts
// too, but not their own process ids.
func (p Process) contained() bool { return p.hasOwn("pid") }

// publishers returns the processes with which Docker holds the published ports of a container.
func (p Process) publishers() (found []Process) {
	if !p.hasOwn("net") {
		return nil
	}
	routes, _ := os.ReadFile(fmt.Sprintf("/proc/%d/net/fib_trie", p.PID))
	words := strings.Join(strings.Fields(string(routes)), " ")
	for _, id := range procfs.All() {
		proxy := Process{ID: id}
		if filepath.Base(id.Program()) == "docker-proxy" && strings.Contains(words, " "+proxy.Flag("-container-ip")+" /32 host LOCAL") {
			found = append(found, proxy)
		}
	}
	return found
}

func argvOf(id procfs.ID) []string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", id.PID)) // it may have ended
	return strings.Split(string(text), "\x00")
}

func kindOf(id procfs.ID, kinds map[string]Kind) string {
	argv := argvOf(id)
	program := cmp.Or(id.Program(), argv[0])
	for _, name := range slices.Sorted(maps.Keys(kinds)) {
		if kinds[name].Runs(program, argv) {
			return name
		}
	}
	return ""
}

// Flag returns the value of the first of these flags that the process was started with.
func (p Process) Flag(names ...string) string {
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
func (p Process) unit() string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", p.PID))
	parent, _ := p.Parent()
	for line := range strings.Lines(string(text)) {
		name := filepath.Base(strings.TrimSpace(line))
		if (parent.PID == 1 || strings.Contains(name, p.kind)) && strings.Contains(line, "/system.slice/") && strings.HasSuffix(name, ".service") &&
			!slices.Contains([]string{"roster-agent.service", "ssh.service", "sshd.service", "cron.service", "rc-local.service"}, name) &&
			!formerunit.IsCopy(name) {
			return name
		}
	}
	return ""
}

// listens returns the addresses at which the process listens.
func (p Process) listens(all []sockets.Socket) (addresses []netip.AddrPort) {
	for _, s := range all {
		if sockets.Held(p.PID, []sockets.Socket{s}) {
			addresses = append(addresses, netip.AddrPortFrom(s.IP, uint16(s.Port)))
		}
	}
	return addresses
}

// AsRoot refuses the settings of a process that root did not start: the daemon's tools
// would read them with the rights of root.
func (p Process) AsRoot() error {
	if uid, _ := p.Owner(); uid != 0 && int(uid) != os.Geteuid() {
		return fmt.Errorf("it runs as user %d, not as root\n  fix: write the agent's config yourself", uid)
	}
	return nil
}

// Owner returns the user and the group of the process.
func (p Process) Owner() (uid, gid uint32) {
	if info, err := os.Stat(fmt.Sprintf("/proc/%d", p.PID)); err == nil {
		if stat, ok := info.Sys().(*syscall.Stat_t); ok {
			return stat.Uid, stat.Gid
		}
	}
	return 0, 0
}
