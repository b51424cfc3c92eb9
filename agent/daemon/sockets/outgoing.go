package sockets

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
)

// Outgoing returns the number of established connections that a process has to the given
// ports of other programs. The process may be in another network namespace.
func Outgoing(pid int, ports []uint16) (int, error) {
	// Without the right to read this link, the caller could not see the process's sockets.
	if _, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid)); err != nil {
		return 0, err
	}
	held := 0
	for _, table := range []string{"tcp", "tcp6"} {
		file, err := os.Open(fmt.Sprintf("/proc/%d/net/%s", pid, table))
		if errors.Is(err, fs.ErrNotExist) && table == "tcp6" { // a kernel without IPv6
			continue
		}
		if err != nil {
			return 0, err
		}
		lines := bufio.NewScanner(file)
		for lines.Scan() {
			s, ok := parse(lines.Text(), Established)
			if !ok {
				continue
			}
			_, remote, _ := strings.Cut(strings.Fields(lines.Text())[2], ":")
			if port, err := strconv.ParseUint(remote, 16, 16); err == nil && slices.Contains(ports, uint16(port)) && Held(pid, []Socket{s}) {
				held++
			}
		}
		if err := errors.Join(lines.Err(), file.Close()); err != nil {
			return 0, err
		}
	}
	return held, nil
}
