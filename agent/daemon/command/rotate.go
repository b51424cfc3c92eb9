package command

import (
	"errors"
	"io"
	"os"

	"roster/proto/atomicfile"

	"golang.org/x/sys/unix"
)

// longestLog is the size at which a log is rotated.
const longestLog = 8 << 20

// RotateLog moves the end of a large log to output.log.1, replacing any file of that name. It empties
// the log in place, because a running daemon keeps it open. Lines of that moment may be lost.
func (r Runner) RotateLog() error {
	if info, err := os.Lstat(r.LogPath()); err != nil || info.Size() < longestLog {
		return nil
	}
	log, err := r.OpenLog()
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	if errors.Is(unix.Flock(int(log.Fd()), unix.LOCK_EX|unix.LOCK_NB), unix.EWOULDBLOCK) {
		return nil // another goroutine rotates it
	}
	info, err := log.Stat()
	if err != nil || info.Size() < longestLog {
		return err
	}
	newest, err := io.ReadAll(io.NewSectionReader(log, info.Size()-longestLog, 2*longestLog))
	if err != nil {
		return err
	}
	// The log is emptied first, so that a full disk has room for the copy.
	if err := log.Truncate(0); err != nil {
		return err
	}
	return atomicfile.Write(r.LogPath()+".1", newest, 0o640)
}
