package platform

import (
	"fmt"
	"os"
	"regexp"
	"syscall"
)

// Fault breaks something on a host.
type Fault func(*Host) (repair func())

// Commands is a fault that shell commands cause and repair.
func Commands(cause, repair string) Fault {
	return func(h *Host) func() {
		h.Sh(cause)
		return func() { h.Sh(repair) }
	}
}

// The ports of the backend, for Refused and Silent.
const (
	DirectoryPorts = "5432, 389, 3306"
	ResolverPort   = "53"
	ReceiverPort   = "25"
)

// Refused makes ports of the backend refuse a host, also in open connections.
func Refused(ports string) Fault { return filter(ports, "reject with tcp reset", "reject") }

// Silent makes the backend drop a host's packets to some ports.
func Silent(ports string) Fault { return filter(ports, "drop", "drop") }

func filter(ports, tcp, udp string) Fault {
	const rules = `nft 'table ip %[1]s { chain in { type filter hook input priority 0
		ip saddr %[2]s tcp dport { %[3]s } %[4]s
		ip saddr %[2]s udp dport { %[3]s } %[5]s; }; }'`
	return func(h *Host) func() {
		return Commands(fmt.Sprintf(rules, h.Name, h.Net.Address, ports, tcp, udp), "nft delete table ip "+h.Name)(h.Platform.Backend)
	}
}

// The folders that have their own disks, for Full and ReadOnly. All hosts share the disk of Store.
const (
	Store = "/var/vmail"
	Queue = "/var/spool/postfix"
)

// Full fills the disk of a folder.
func Full(folder string) Fault {
	return Commands(fmt.Sprintf("mountpoint %[1]s; cat /dev/zero >%[1]s/large || true", folder), "rm "+folder+"/large")
}

// ReadOnly makes a folder read-only on one host, for all who open it from now on.
func ReadOnly(folder string) Fault {
	return Commands(fmt.Sprintf("mount -o bind,ro %[1]s %[1]s", folder), "umount --lazy "+folder)
}

// Missing takes a file or a socket away.
func Missing(path string) Fault {
	return Commands(fmt.Sprintf("mv %[1]s %[1]s.away", path), fmt.Sprintf("mv %[1]s.away %[1]s", path))
}

// StoreUnmounted leaves the empty mount point of the store.
func StoreUnmounted(h *Host) (repair func()) {
	return Commands("umount --lazy "+Store, `mount --bind "$SHARED/store" `+Store)(h)
}

// MilterDead kills the milter.
func MilterDead(h *Host) (repair func()) {
	return Commands(`kill -KILL "$(cat /run/opendkim.pid)"`, "opendkim")(h)
}

// Hangs suspends the processes that Host.Signal selects. The kernel still accepts their connections.
func Hangs(program string) Fault {
	return func(h *Host) func() {
		h.Signal(program, syscall.SIGSTOP)
		return func() { h.Signal(program, syscall.SIGCONT) }
	}
}

// Frozen suspends all processes of a host.
func Frozen(h *Host) (repair func()) { return Hangs("")(h) }

// PoweredOff is like Frozen, and drops all packets too.
func PoweredOff(h *Host) (repair func()) {
	h.Net.Run("nft", "add table inet off; add chain inet off in { type filter hook input priority 0; policy drop; }; "+
		"add chain inet off out { type filter hook output priority 0; policy drop; }")
	thaw := Frozen(h)
	return func() {
		h.Net.Run("nft", "delete table inet off")
		thaw()
	}
}

// Signal sends a signal to the host's processes whose command lines begin with a regular expression.
func (h *Host) Signal(program string, s syscall.Signal) {
	pattern := regexp.MustCompile(`^(/[\w/]*/)?` + program)
	for range 2 { // for those that began meanwhile
		for _, id := range h.Net.Processes() {
			line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", id))
			if pattern.Match(line) {
				_ = syscall.Kill(id, s) // it may have ended
			}
		}
	}
}
