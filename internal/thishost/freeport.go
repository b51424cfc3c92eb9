package thishost

import (
	"net"
	"os"
	"sync"
	"syscall"
)

// probePidfd makes Go test its support for pidfd now. It does that once, with a child process that
// ignores ForkLock.
var probePidfd = sync.OnceFunc(func() {
	if p, err := os.FindProcess(os.Getpid()); err == nil {
		_ = p.Release()
	}
})

// FreePort listens at an address for a moment, and returns its port. With port 0, the kernel
// chooses one.
func FreePort(address string) (int, error) {
	// A process that starts now would inherit the listener, and keep the port until it has
	// loaded its program.
	probePidfd()
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	l, err := net.Listen("tcp", address)
	if err != nil {
		return 0, err
	}
	return l.Addr().(*net.TCPAddr).Port, l.Close() // always so for TCP
}
