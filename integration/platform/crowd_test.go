package platform

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"roster/integration/rig/cluster"
	"roster/integration/rig/platform"
)

// crowd restarts a host's Dovecot with quiet sessions. They are real connections to its port. Their
// processes are children of Dovecot, but run `cat`, which needs far less memory.
func crowd(h *platform.Host, sessions, processes int) {
	h.Sh("doveadm stop")
	cmd := h.Command("env", fmt.Sprintf("ROSTER_CROWD=%d %d", sessions, processes), "setsid", must(os.Executable()), "-test.run=^TestCrowd$")
	cmd.Stdout = os.Stdout
	input := must(cmd.StdinPipe()) // all children end with it
	h.Platform.Must(cmd.Start())
	h.Platform.T.Cleanup(func() { _ = input.Close() })
	cluster.Until(h.Platform.T, 5*time.Minute, "Dovecot runs", func() error { return h.Command("test", "-e", "/run/dovecot/master.pid").Run() })
}

// roomForProcesses leaves half of the pids and of the free memory to others.
func roomForProcesses(t *testing.T) int {
	const kibOfProcess = 400
	return min(numberAfter(t, "/proc/sys/kernel/pid_max", ""), numberAfter(t, "/proc/meminfo", "MemAvailable:")/kibOfProcess) / 2
}

// TestCrowd is not a test. It opens the sessions, gives them to children, and then becomes Dovecot.
func TestCrowd(t *testing.T) {
	var sessions, processes int
	if _, err := fmt.Sscanf(os.Getenv("ROSTER_CROWD"), "%d %d", &sessions, &processes); err != nil {
		return
	}
	var lc net.ListenConfig
	lc.SetMultipathTCP(false)
	lc.KeepAlive = -1
	listener := must(lc.Listen(t.Context(), "tcp", os.Getenv("ADDRESS")+":143"))
	startChild := func(i int) {
		child := exec.Command("cat")
		child.Stdin, child.Env = os.Stdin, []string{}
		for n := i; n < sessions; n += processes {
			// One address has too few ports for all clients. These leave the ephemeral ports free.
			dialer := net.Dialer{KeepAlive: -1, LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 77, byte(n/250%4), byte(1+n%250)), Port: 61000 + n/1000}}
			client := must(dialer.Dial("tcp", listener.Addr().String()))
			child.ExtraFiles = append(child.ExtraFiles, fileOf(client), fileOf(must(listener.Accept())))
		}
		_ = must(child, child.Start()).Process.Release()
		for _, file := range child.ExtraFiles {
			_ = file.Close() // the child has it
		}
	}
	var starting errgroup.Group
	starting.SetLimit(16)
	for i := range processes {
		starting.Go(func() error { startChild(i); return nil })
	}
	_ = starting.Wait() // a failure panics
	t.Fatal(syscall.Exec(must(exec.LookPath("dovecot")), []string{"/usr/sbin/dovecot", "-F"}, os.Environ()))
}

// fileOf turns a connection into a file that leaves nothing behind when it is closed.
func fileOf(conn net.Conn) *os.File {
	tcp := conn.(*net.TCPConn)
	defer func() { _ = tcp.Close() }() // the file stays open
	return must(must(tcp, tcp.SetLinger(0)).File())
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
