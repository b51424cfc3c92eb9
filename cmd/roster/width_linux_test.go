package main

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
	"google.golang.org/grpc/codes"

	"roster/cmd/internal/table"
	"roster/integration/rig/fakemember"
	"roster/integration/rig/testpty"
)

func TestAnErrorIsWrappedOnlyOnATerminal(t *testing.T) {
	t.Parallel()
	const command = "`roster node remove --force --reason 'its disk is broken' mail-3.example.net`"
	message := command + " removes it; " + strings.Repeat("it is down; ", 12) + "fix: run " + command
	member := fakemember.Start(t)
	member.Refuse("ListNodes", codes.FailedPrecondition, "X", message)
	run := func(stderr io.Writer) {
		cmd := exec.CommandContext(t.Context(), "roster", "node", "list")
		cmd.Env, cmd.Stderr = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "ROSTER_MEMBERS=" + member.Address}, stderr
		_ = cmd.Run() // it fails
	}

	var pipe bytes.Buffer
	if run(&pipe); pipe.String() != "roster: "+message+"\n" {
		t.Errorf("a pipe got %q", pipe.String())
	}

	terminal, user := testpty.Open(t)
	if err := unix.IoctlSetWinsize(int(terminal.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 90}); err != nil {
		t.Fatal(err)
	}
	run(terminal)
	_ = terminal.Close()
	printed, _ := io.ReadAll(user) // it ends with an error, since the terminal is closed
	text := string(printed)
	tooWide := func(line string) bool { return table.Width(line) > 90 }
	if slices.ContainsFunc(strings.Split(text, "\r\n"), tooWide) || strings.Count(text, command) != 2 || !slices.Equal(strings.Fields(text), strings.Fields(pipe.String())) {
		t.Errorf("a terminal got\n%s", text)
	}
}
