// Package loopback gives tests of real processes ports on 127.0.0.1 and short folders
// that daemons may enter. It must not know what they are used for. Many tests and many
// processes may call its functions at the same time. A port is not given out again
// while the process that got it runs.
package loopback

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"sync"
	"testing"

	"roster/internal/host/freeport"
)

// Host is the address on which servers of tests listen.
const Host = "127.0.0.1"

// Ports are below the range that the kernel uses for outgoing connections, and below
// the ports of `roster dev`. So neither takes a port that is closed for a moment.
const (
	firstPort = 12000
	lastPort  = 19999
)

// held keeps a UDP socket on each port number until the process ends. So no other
// process gets a port while its owner is not listening, for example during the restart
// of a member. Neither Roster nor the mail daemons use UDP.
var (
	mu   sync.Mutex
	held []net.PacketConn
)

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
	for range 1000 {
		first, free := firstPort+rand.IntN(lastPort-firstPort+2-n), 0
		for free < n && reserve(first+free) {
			free++
		}
		if free == n {
			return first
		}
	}
	t.Fatalf("found no %d free ports in a row", n)
	return 0
}

func reserve(port int) bool {
	mu.Lock()
	defer mu.Unlock()
	claim, err := net.ListenPacket("udp", Address(port))
	if err != nil {
		return false
	}
	if _, err := freeport.Check(Address(port)); err != nil {
		_ = claim.Close() // another program listens on this port
		return false
	}
	held = append(held, claim)
	return true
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
