package authsocket

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// holdOpen gives a copy of a connection to a process that only sleeps, until ctx ends. The caller of a request
// has left, and this program may end before the answer comes, as `roster agent check` does.
func holdOpen(ctx context.Context, conn net.Conn) {
	socket, has := conn.(syscall.Conn)
	if !has {
		return
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return
	}
	_ = raw.Control(func(fd uintptr) { // it fails if the answer has come meanwhile
		copied, err := unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0) // the method File would turn off the deadlines
		if err != nil {
			return
		}
		file := os.NewFile(uintptr(copied), "auth-userdb")
		defer func() { _ = file.Close() }()
		holder := exec.CommandContext(ctx, "sleep", fmt.Sprint(answersWithin.Seconds()))
		holder.ExtraFiles = []*os.File{file}
		if holder.Start() == nil {
			go func() { _ = holder.Wait() }()
		}
	})
}
