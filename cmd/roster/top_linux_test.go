package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"roster/integration/rig/fakemember"
	"roster/integration/rig/testpty"
	v1 "roster/proto/roster/v1"
)

// The script runs in a shell with job control, which does not repair the terminal itself.
func TestTopEndsAndRestoresTheTerminal(t *testing.T) {
	t.Parallel()
	const first = "q quits"
	type step struct{ see, press string }
	for name, c := range map[string]struct {
		script string
		steps  []step
	}{
		"q":                 {"exec roster top", []step{{first, "xq"}}},
		"Ctrl-C":            {"exec roster top", []step{{first, "\x03"}}},
		"a silent member":   {"exec roster top --timeout 1h", []step{{first, ""}, {"s old", "q"}}},
		"the time limit":    {"roster top --timeout 5s; test $? != 0", []step{{first, ""}}},
		"in the background": {"roster top & read line; kill $!; wait $!", []step{{first, "\n"}}},
		"Ctrl-Z":            {"roster top; stty -a; fg", []step{{first, "\x1a"}, {" icanon", "q"}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			member := fakemember.Start(t)
			member.Healthy()
			member.Answer("ListLoad", &v1.ListLoadResponse{Load: &v1.Load{}})
			terminal, user := testpty.Open(t)
			before, _ := unix.IoctlGetTermios(int(terminal.Fd()), unix.TCGETS)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			context.AfterFunc(ctx, func() { _ = terminal.Close() })
			cmd := exec.CommandContext(ctx, "sh", "-mc", c.script)
			cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "ROSTER_MEMBERS=" + member.Address}
			cmd.Stdin, cmd.Stdout, cmd.Stderr = terminal, terminal, terminal
			cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			printed := bufio.NewReader(user)
			for _, step := range c.steps {
				readUntil(t, printed, step.see)
				member.Hang("ListLoad")
				fmt.Fprint(user, step.press)
			}
			readUntil(t, printed, "\x1b[?25h") // shows the cursor
			if err := cmd.Wait(); err != nil {
				t.Fatal(err)
			}
			if after, err := unix.IoctlGetTermios(int(terminal.Fd()), unix.TCGETS); err != nil || *after != *before {
				t.Errorf("the terminal is %+v, and was %+v: %v", after, before, err)
			}
		})
	}
}

func readUntil(t *testing.T, r *bufio.Reader, text string) {
	t.Helper()
	var all strings.Builder
	for !strings.HasSuffix(all.String(), text) {
		next, err := r.ReadByte()
		if err != nil {
			t.Fatalf("%q is not in %q: %v", text, all.String(), err)
		}
		all.WriteByte(next)
	}
}
