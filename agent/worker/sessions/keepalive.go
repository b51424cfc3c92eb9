package sessions

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/daemon/sockets"
	"roster/agent/host/procfs"
	v1 "roster/proto/roster/v1"
)

// A client may vanish without a packet, as in a cut of the network. Its connection then looks like that of
// a client who waits for a slow answer, and no age tells them apart. A TCP keepalive does: the host of a live
// client acknowledges it, and one that has forgotten the connection resets it.

const (
	// A client that has sent no packet for unheardAfter gets a keepalive every probeEvery.
	unheardAfter = 30 * time.Second
	probeEvery   = 10 * time.Second
	// lostAfter is how many packets in a row a lost client has not answered.
	lostAfter = 3
	// mostProbes limits the connections of one round.
	mostProbes = 500
	// sentWithin is how long the kernel may take to send a keepalive that is due.
	sentWithin = 50 * time.Millisecond
)

// lost reports whether the host of the client no longer answers.
func (s session) lost() bool { return s.Unheard >= unheardAfter && s.Unanswered >= lostAfter }

// ProbeClients sends a keepalive to the clients that have been silent for long. It ends no session itself.
// It needs Linux 5.6, and CAP_SYS_PTRACE for the processes of other users.
func (e *Ender) ProbeClients(endpoints []*v1.Endpoint) error {
	if time.Since(e.probed) < probeEvery {
		return nil
	}
	e.probed = time.Now()
	all, err := sockets.Connections(endpoints)
	all = slices.DeleteFunc(all, func(c sockets.Connection) bool { return c.Unheard < unheardAfter })
	slices.SortFunc(all, func(a, b sockets.Connection) int { return cmp.Compare(a.Unanswered, b.Unanswered) })
	return errors.Join(err, sendKeepalives(all[:min(len(all), mostProbes)]))
}

// sendKeepalives makes the kernel send one keepalive on each connection. Only a socket's options can cause
// that, so it borrows the sockets from their processes, and restores the options afterwards.
func sendKeepalives(all []sockets.Connection) error {
	if len(all) == 0 {
		return nil
	}
	borrowed, err := borrow(all)
	var restores []func()
	for _, fd := range borrowed {
		restores = append(restores, makeKeepaliveDue(fd))
	}
	time.Sleep(sentWithin)
	for i, fd := range borrowed {
		restores[i]()
		_ = unix.Close(fd) // the daemon has its own descriptor
	}
	return err
}

// keepaliveNow has the options that make a keepalive due, in the order in which they are set. The count
// is the highest one, so that the kernel does not give up a client that is away for some minutes.
var keepaliveNow = []struct{ level, name, value int }{
	{unix.IPPROTO_TCP, unix.TCP_KEEPCNT, 127},
	{unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1},
	{unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, 1},
}

// makeKeepaliveDue ignores errors, since the connection may have ended.
func makeKeepaliveDue(fd int) (restore func()) {
	var before []int
	for _, o := range keepaliveNow {
		was, err := unix.GetsockoptInt(fd, o.level, o.name)
		if err != nil {
			break
		}
		before = append(before, was)
		_ = unix.SetsockoptInt(fd, o.level, o.name, o.value)
	}
	return func() {
		for i, was := range slices.Backward(before) {
			_ = unix.SetsockoptInt(fd, keepaliveNow[i].level, keepaliveNow[i].name, was)
		}
	}
}

// borrow returns a new descriptor for each connection that a process holds, and the first error.
func borrow(all []sockets.Connection) (borrowed []int, first error) {
	wanted := make(map[string]bool)
	for _, c := range all {
		wanted["socket:["+c.Inode+"]"] = true
	}
	for _, pid := range procfs.PIDs() {
		if len(wanted) == 0 {
			break
		}
		dir := fmt.Sprintf("/proc/%d/fd/", pid)
		entries, _ := os.ReadDir(dir) // the process may have ended
		for _, entry := range entries {
			link, _ := os.Readlink(dir + entry.Name())
			if !wanted[link] {
				continue
			}
			delete(wanted, link)
			number, _ := strconv.Atoi(entry.Name())
			fd, err := copyDescriptor(pid, number, link)
			if err == nil {
				borrowed = append(borrowed, fd)
			} else if !errors.Is(err, unix.ESRCH) && !errors.Is(err, unix.EBADF) { // both mean that the session has ended
				first = cmp.Or(first, fmt.Errorf("borrowing a socket of process %d: %w", pid, err))
			}
		}
	}
	return borrowed, first
}

// copyDescriptor returns a copy of a descriptor of another process, if that still has the same link in /proc.
func copyDescriptor(pid, number int, link string) (int, error) {
	process, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return 0, err
	}
	defer func() { _ = unix.Close(process) }()
	fd, err := unix.PidfdGetfd(process, number, 0)
	if err != nil {
		return 0, err
	}
	if is, _ := os.Readlink(fmt.Sprint("/proc/self/fd/", fd)); is != link {
		_ = unix.Close(fd)
		return 0, unix.EBADF
	}
	return fd, nil
}
