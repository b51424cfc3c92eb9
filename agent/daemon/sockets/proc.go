package sockets

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
)

// eachFromProc calls visit for each line of net/tcp and net/tcp6 in a folder of /proc. It reads
// them line by line, because they are very large on a busy host.
func eachFromProc(dir string, visit func(line string)) error {
	for _, table := range []string{"tcp", "tcp6"} {
		file, err := os.Open(dir + "/net/" + table)
		if errors.Is(err, fs.ErrNotExist) && table == "tcp6" { // a kernel without IPv6
			continue
		}
		if err != nil {
			return err
		}
		lines := bufio.NewScanner(file)
		for lines.Scan() {
			visit(lines.Text())
		}
		if err := errors.Join(lines.Err(), file.Close()); err != nil {
			return err
		}
	}
	return nil
}

// listFromProc returns all sockets in a state.
func listFromProc(state State) (found []Socket, err error) {
	err = eachFromProc("/proc", func(line string) {
		if s, ok := parse(line, state); ok {
			found = append(found, s)
		}
	})
	return found, err
}

// Outgoing returns the number of established connections that a process has to the given
// ports of other programs. The process may be in another network namespace.
func Outgoing(pid int, ports []uint16) (held int, err error) {
	dir := fmt.Sprint("/proc/", pid)
	// Without the right to read this link, the caller could not see the process's sockets.
	if _, err := os.Readlink(dir + "/exe"); err != nil {
		return 0, err
	}
	err = eachFromProc(dir, func(line string) {
		s, ok := parse(line, Established)
		if !ok {
			return
		}
		_, remote, _ := strings.Cut(strings.Fields(line)[2], ":")
		if port, err := strconv.ParseUint(remote, 16, 16); err == nil && slices.Contains(ports, uint16(port)) && Held(pid, []Socket{s}) {
			held++
		}
	})
	return held, err
}

func parse(line string, state State) (Socket, bool) {
	fields := strings.Fields(line)
	if len(fields) < 10 || fields[3] != fmt.Sprintf("%02X", byte(state)) {
		return Socket{}, false
	}
	var raw []byte
	var port uint16
	if _, err := fmt.Sscanf(fields[1], "%X:%X", &raw, &port); err != nil || len(raw)%4 != 0 {
		return Socket{}, false
	}
	// The kernel prints each 32-bit word in the machine's byte order. All
	// supported machines are little-endian.
	for word := range slices.Chunk(raw, 4) {
		slices.Reverse(word)
	}
	ip, ok := netip.AddrFromSlice(raw)
	return Socket{IP: ip.Unmap(), Port: uint32(port), Inode: fields[9]}, ok
}
