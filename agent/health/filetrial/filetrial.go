// Package filetrial tries the file operations of a daemon, with that daemon's rights. A call to a lost
// file server cannot be interrupted, so the package keeps such calls from adding up. It must not know a
// mail server, or what an error means.
package filetrial

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// Owner is the account with whose rights a trial runs.
type Owner struct {
	UID, GID int
	Groups   []int
}

// ErrNoRights means that the agent may not act as the owner.
var ErrNoRights = errors.New("the agent may not act as the owner of the files; run it as root")

// Runner runs one trial at a time. The zero value is ready to use. It is for one goroutine.
type Runner struct {
	// unfinished is closed at the end of a trial that has outlasted its context. It is nil if there is none.
	unfinished chan struct{}
}

// Do calls trial with the rights of an owner, and waits for it until ctx ends. It first waits for an
// earlier trial that hangs. Goroutines that trial starts do not have these rights.
func (r *Runner) Do(ctx context.Context, as Owner, trial func() error) error {
	if r.unfinished != nil {
		select {
		case <-r.unfinished:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	var err error
	done := make(chan struct{})
	r.unfinished = done
	go onOwnThread(func() {
		defer close(done)
		if err = become(as); err == nil {
			err = trial()
		}
	})
	select {
	case <-done:
		r.unfinished = nil
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// onOwnThread calls do on a thread that ends with the goroutine. That must not be the main thread, which
// never ends, and whose account /proc shows for the whole process.
func onOwnThread(do func()) {
	runtime.LockOSThread()
	if unix.Gettid() != unix.Getpid() {
		do()
		return
	}
	defer runtime.UnlockOSThread()
	started := make(chan struct{})
	go onOwnThread(func() {
		close(started)
		do()
	})
	<-started
}

// become gives this thread the rights of an owner for files.
func become(o Owner) error {
	if o.UID == os.Geteuid() {
		return nil
	}
	if unix.Setgroups(o.Groups) != nil {
		return ErrNoRights
	}
	_, _ = unix.SetfsgidRetGid(o.GID) // these calls never return an error, so the result is read back
	_, _ = unix.SetfsuidRetUid(o.UID)
	if is, _ := unix.SetfsuidRetUid(-1); is != o.UID {
		return ErrNoRights
	}
	// With CAP_SYS_RESOURCE, a write would pass quotas, and use the blocks that are reserved for root.
	var none [2]unix.CapUserData
	if err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0]); err != nil {
		return fmt.Errorf("%w: %w", ErrNoRights, err)
	}
	return nil
}

// size is that of a small message. A smaller file may fit into its inode, also on a full disk.
const size = 8 << 10

// Write creates a file, writes and syncs it, and removes it. It replaces what a killed agent has left at
// that path, and follows no link there.
func Write(path string) error {
	if err := unlessMissing(unix.Unlink(path)); err != nil {
		return &fs.PathError{Op: "write", Path: path, Err: err}
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	err = fill(file)
	if removed := unlessMissing(os.Remove(path)); err == nil {
		return removed
	}
	return err
}

// WriteUnnamed is like Write, for a file in a folder that no other program can see. It returns
// errors.ErrUnsupported if the file system has no such files.
func WriteUnnamed(folder string) error {
	file, err := os.OpenFile(folder, os.O_WRONLY|unix.O_TMPFILE, 0o600)
	if err != nil {
		return err
	}
	return fill(file)
}

// fill writes, syncs and closes a file.
func fill(file *os.File) error {
	content := make([]byte, size)
	_, _ = rand.Read(content) // it never fails. Some file systems need no space for zeros
	_, err := file.Write(content)
	if err == nil {
		err = file.Sync()
	}
	if closed := file.Close(); err == nil {
		return closed
	}
	return err
}

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
