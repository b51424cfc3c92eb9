package sockets

import (
	"bufio"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
)

// listFromProc returns all sockets in a state. It reads /proc/net/tcp and tcp6 line by
// line, because they are very large on a busy host.
func listFromProc(state State) ([]Socket, error) {
	var found []Socket
	for _, path := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		file, err := os.Open(path)
		if os.IsNotExist(err) { // a kernel without IPv6 has no tcp6
			continue
		}
		if err != nil {
			return nil, err
		}
		lines := bufio.NewScanner(file)
		for lines.Scan() {
			if s, ok := parse(lines.Text(), state); ok {
				found = append(found, s)
			}
		}
		if err := errors.Join(lines.Err(), file.Close()); err != nil {
			return nil, err
		}
	}
	return found, nil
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
