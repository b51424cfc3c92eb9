package main

import (
	"bufio"
	"context"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"roster/cmd/internal/table"
	"roster/integration/rig/require"
	"roster/integration/rig/testpty"
)

// smallDev is `roster dev` on a terminal of 80 by 24.
type smallDev struct {
	t       *testing.T
	env     []string
	printed *bufio.Reader
}

func startSmallDev(t *testing.T, script string) smallDev {
	terminal, user := testpty.Open(t)
	if err := unix.IoctlSetWinsize(int(terminal.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 80}); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	context.AfterFunc(ctx, func() { _ = terminal.Close() })
	home := t.TempDir()
	cmd := exec.CommandContext(ctx, "sh", "-c", script)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + home, "XDG_RUNTIME_DIR=" + home, "TMPDIR=" + home}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = terminal, terminal, terminal
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cancel()
		_ = cmd.Wait() // it was killed
	})
	return smallDev{t, cmd.Env, bufio.NewReader(user)}
}

// upTo returns what is printed next, without colours, until a mark.
func (d smallDev) upTo(mark string) string {
	d.t.Helper()
	var all strings.Builder
	for !strings.HasSuffix(all.String(), mark) {
		next, err := d.printed.ReadByte()
		if err != nil {
			d.t.Fatalf("%v before %q: %s", err, mark, all.String())
		}
		all.WriteByte(next)
	}
	return table.Plain(all.String())
}

// frameWith returns the next frame that has a text. Each frame until then must end with the notes.
func (d smallDev) frameWith(text string) string {
	d.t.Helper()
	for {
		d.upTo("\x1b[?2026h")
		frame := d.upTo("\x1b[?2026l")
		lines := strings.Split(frame, "\r\n")
		if len(lines) > 24 || !strings.Contains(frame, "Web page: http") || !strings.Contains(lines[len(lines)-1], "export ROSTER_MEMBERS=") {
			d.t.Fatalf("a frame of %d lines lacks the notes:\n%s", len(lines), frame)
		}
		if strings.Contains(frame, text) {
			return frame
		}
	}
}

func TestDevKeepsItsNotesOnASmallTerminal(t *testing.T) {
	require.Real(t)
	d := startSmallDev(t, "exec roster dev --start-delay 0s")
	_, members, _ := strings.Cut(d.frameWith("no changes pending"), "export ")
	members, _, _ = strings.Cut(members, "\x1b")
	faults := exec.CommandContext(t.Context(), "sh", "-ec", "roster dev break node-1 node-3; roster dev kill node-2 m3")
	faults.Env = append(d.env, strings.TrimSpace(members))
	if out, err := faults.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	d.frameWith("is sick on")
	d.frameWith("no answer")
}

func TestDevRepeatsItsNotesAfterTheLinesOfAPipe(t *testing.T) {
	require.Real(t)
	d := startSmallDev(t, "roster dev --start-delay 0s | cat")
	d.upTo("r1 settled")
	d.upTo("Web page: http")
	d.upTo("export ROSTER_MEMBERS=")
}
