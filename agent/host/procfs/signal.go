package procfs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"roster/proto/pause"
)

// ErrPIDReused means that another process has the pid now. It was not signalled.
var ErrPIDReused = errors.New("the pid now belongs to another process")

// Signal sends a signal to exactly this process. It returns os.ErrProcessDone
// if the process has ended.
func (id ID) Signal(sig unix.Signal) error {
	// Open the descriptor before comparing the id. Then the signal cannot reach
	// a later process with the same pid.
	fd, err := unix.PidfdOpen(id.PID, 0)
	if errors.Is(err, unix.ESRCH) {
		return os.ErrProcessDone
	}
	if err != nil {
		return fmt.Errorf("open process %d: %w", id.PID, err)
	}
	defer func() { _ = unix.Close(fd) }()
	if s, err := readStat(id.PID); err != nil || s.ended() {
		return os.ErrProcessDone
	} else if s.id() != id {
		return fmt.Errorf("signal process %d: %w", id.PID, ErrPIDReused)
	}
	if err := unix.PidfdSendSignal(fd, sig, nil, 0); err != nil {
		if errors.Is(err, unix.ESRCH) {
			return os.ErrProcessDone
		}
		return fmt.Errorf("signal process %d: %w", id.PID, err)
	}
	return nil
}

// Catches reports whether the process runs, and has a handler for a signal.
func (id ID) Catches(sig unix.Signal) bool {
	s, err := readStat(id.PID)
	return err == nil && s.id() == id && !s.ended() && s.caught&(1<<(sig-1)) != 0
}

// Wait waits until the process has ended. If ctx ends first, it returns the
// context's error.
func (id ID) Wait(ctx context.Context) error {
	if fd, err := unix.PidfdOpen(id.PID, unix.PIDFD_NONBLOCK); err == nil {
		// The runtime's network poller waits for the descriptor, so no thread
		// is blocked.
		f := os.NewFile(uintptr(fd), "pidfd")
		defer func() { _ = f.Close() }()
		if raw, err := f.SyscallConn(); err == nil {
			stop := context.AfterFunc(ctx, func() { _ = f.SetReadDeadline(time.Unix(1, 0)) })
			defer stop()
			woken := false
			// The descriptor becomes readable when the process ends.
			_ = raw.Read(func(uintptr) bool {
				defer func() { woken = true }()
				return woken || !id.Alive()
			})
		}
	}
	const pollEvery = 250 * time.Millisecond // used if the kernel has no pidfd_open
	for id.Alive() {
		if !pause.For(ctx, pollEvery) {
			return context.Cause(ctx)
		}
	}
	return nil
}

// Reap reads the exit status of a child process that has ended, and returns it
// as text. It returns "" if the process is not a child.
func (id ID) Reap() string {
	var status unix.WaitStatus
	got, err := unix.Wait4(id.PID, &status, unix.WNOHANG, nil)
	switch {
	case err != nil || got != id.PID:
		return ""
	case status.Exited():
		return fmt.Sprintf("it exited with status %d", status.ExitStatus())
	case status.Signaled():
		return fmt.Sprintf("it was ended by signal %s", unix.SignalName(status.Signal()))
	}
	return ""
}
