package thishost

import (
	"errors"
	"os"
	"syscall"
)

// Unlock unlocks a file and closes it. Closing alone is not enough: a child process that another
// goroutine is starting has a copy of the descriptor, and would keep the lock for a moment.
func Unlock(file *os.File) error {
	return errors.Join(syscall.Flock(int(file.Fd()), syscall.LOCK_UN), file.Close())
}
