// Package loopback gives tests of real processes ports on 127.0.0.1 and short folders
// that daemons may enter. It must not know what they are used for. Many tests and many
// processes may call its functions at the same time. A port is not given out again
// while the process that got it runs.
package loopback

import (
	"fmt"
	"net"
	"os"
	"strconv"
	"testing"

	"roster/internal/thishost"
)

// Host is the address on which servers of tests listen.
const Host = "127.0.0.1"

// Ports returns n ports on which no process listens.
func Ports(t testing.TB, n int) []int {
	t.Helper()
	ports := make([]int, n)
	for i := range ports {
		ports[i] = Range(t, 1)
	}
	return ports
}

// Range returns the first of n consecutive ports on which no process listens.
func Range(t testing.TB, n int) int {
	t.Helper()
	first, err := thishost.ReservePorts(n)
	if err != nil {
		t.Fatal(err)
	}
	return first
}

// FreeAddress returns host:port with a port on which no process listens.
func FreeAddress(t testing.TB) string {
	t.Helper()
	return Address(Ports(t, 1)[0])
}

// Address returns host:port for a port on loopback.
func Address(port int) string { return net.JoinHostPort(Host, strconv.Itoa(port)) }

// Dir creates a folder that is deleted after the test. Its path is short, since daemons
// put Unix sockets into it, whose paths have at most 108 bytes. Other users may enter
// it, since daemons change to their own users.
func Dir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "roster")
	if err != nil {
		t.Fatal(fmt.Errorf("make a folder: %w", err))
	}
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(fmt.Errorf("open the folder to daemons: %w", err))
	}
	t.Cleanup(func() {
		if os.Getenv("ROSTER_TEST_KEEP") != "" {
			t.Logf("kept %s", dir)
			return
		}
		if err := os.RemoveAll(dir); err != nil {
			t.Errorf("remove %s: %v", dir, err)
		}
	})
	return dir
}
