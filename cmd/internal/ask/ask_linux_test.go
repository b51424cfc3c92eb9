package ask

import (
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// terminalWith returns a terminal on which this text has been typed.
func terminalWith(t *testing.T, typed string) *os.File {
	t.Helper()
	keys, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Skip(err)
	}
	_ = unix.IoctlSetPointerInt(int(keys.Fd()), unix.TIOCSPTLCK, 0) // the open fails without it
	number, _ := unix.IoctlGetInt(int(keys.Fd()), unix.TIOCGPTN)
	terminal, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = keys.Close(), terminal.Close() })
	fmt.Fprint(keys, typed)
	return terminal
}

func TestAQuestionOnAnUnattendedTerminalEnds(t *testing.T) {
	for name, c := range map[string]struct {
		typed, answer string
		limit         time.Duration
		err           error
	}{
		"an answer":        {"local\n", "local", time.Hour, nil},
		"only Enter":       {"\n", "", time.Hour, nil},
		"the end of input": {"\x04", "", time.Hour, ErrNoAnswer},
		"silence":          {"", "", time.Millisecond, ErrNoAnswer},
	} {
		answer, err := LineWithin(t.Context(), terminalWith(t, c.typed), io.Discard, "Where?", c.limit)
		if answer != c.answer || !errors.Is(err, c.err) {
			t.Errorf("%s: %q, %v", name, answer, err)
		}
	}
}
