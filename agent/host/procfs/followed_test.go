package procfs

import (
	"fmt"
	"os/exec"
	"slices"
	"syscall"
	"testing"

	"roster/internal/slice"
)

func TestAFollowedFamilyHasTheProcessesThatASearchFinds(t *testing.T) {
	shell := exec.Command("sh")
	shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	input, _ := shell.StdinPipe()
	output, _ := shell.StdoutPipe()
	if err := shell.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(-shell.Process.Pid, syscall.SIGKILL)
		_ = shell.Wait()
	})
	id, err := Find(shell.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	pids := func(all []*stat) []int {
		return slices.Sorted(slices.Values(slice.Map(all, func(s *stat) int { return s.pid })))
	}
	for _, step := range []struct {
		command string
		size    int
	}{
		{"echo done", 1},
		{"sleep 600 & echo done", 2},
		{"sh -c 'sleep 600 & echo done; wait' &", 4},
		{"kill $!; wait $!; echo done", 3}, // its child stays in the session
	} {
		_, _ = fmt.Fprintln(input, step.command)
		if _, err := fmt.Fscanln(output, new(string)); err != nil {
			t.Fatal(err)
		}
		if got, want := pids(id.followFamily()), pids(id.family()); len(got) != step.size || !slices.Equal(got, want) {
			t.Errorf("after %q: %v, want %v", step.command, got, want)
		}
	}
}
