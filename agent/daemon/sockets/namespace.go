package sockets

import (
	"errors"
	"fmt"
	"os"

	"roster/agent/daemon/procfs"

	"github.com/mdlayher/netlink"
)

func namespacePath(pid int) string { return fmt.Sprintf("/proc/%d/ns/net", pid) }

// eachNamespace calls visit for each network namespace of this host, with a process in it. It
// stops at the first error.
func eachNamespace(visit func(pid int, in *netlink.Config) error) error {
	searched := make(map[string]bool)
	for _, pid := range procfs.PIDs() {
		name, err := os.Readlink(namespacePath(pid))
		if err != nil || searched[name] {
			continue
		}
		err = inNamespace(pid, func(pid int, in *netlink.Config) error {
			searched[name] = true
			return visit(pid, in)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// inNamespace calls visit with the network namespace of a process, unless that has ended. The
// pid 0 is the caller.
func inNamespace(pid int, visit func(pid int, in *netlink.Config) error) error {
	if pid == 0 {
		return visit(0, nil)
	}
	namespace, err := os.Open(namespacePath(pid))
	if err != nil {
		return nil
	}
	return errors.Join(visit(pid, &netlink.Config{NetNS: int(namespace.Fd())}), namespace.Close())
}
