// Package testpty opens pseudo-terminals for tests. It must not know what runs on them.
package testpty

import (
	"fmt"
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// Open returns a terminal for a program, and the side on which the user types and reads.
func Open(t testing.TB) (terminal, user *os.File) {
	t.Helper()
	user, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	_ = unix.IoctlSetPointerInt(int(user.Fd()), unix.TIOCSPTLCK, 0) // the open fails without it
	number, _ := unix.IoctlGetInt(int(user.Fd()), unix.TIOCGPTN)
	terminal, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = user.Close(), terminal.Close() })
	return terminal, user
}

// With returns a terminal on which this text has been typed.
func With(t testing.TB, typed string) *os.File {
	t.Helper()
	terminal, user := Open(t)
	if _, err := user.WriteString(typed); err != nil {
		t.Fatal(err)
	}
	return terminal
}
