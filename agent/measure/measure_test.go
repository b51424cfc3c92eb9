package measure

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/proto/pause"
	filev1 "roster/proto/roster/file/v1"
)

func TestACommandGivesANumberOrAFix(t *testing.T) {
	t.Parallel()
	const unknown = -1
	for script, want := range map[string]float64{
		"echo 12": 12, "echo warning >&2; echo ' 0.5 '": 0.5, "echo ${#ROSTER_SERVICE}": 4, "echo 0": 0,
		"true": unknown, "echo NaN": unknown, "echo inf": unknown, "echo -1": unknown, "echo 1,5": unknown, "echo 1e99": unknown,
		"echo 3; exit 1": unknown, "echo 3; sleep 600": unknown,
	} {
		got, err := Command(t.Context(), daemon.Spec{Dir: t.TempDir()}, "imap", &filev1.MetricConfig{Name: "own", Command: []string{"sh", "-c", script}})
		if want == unknown && (err == nil || !strings.Contains(err.Error(), "fix: ")) || want != unknown && (err != nil || got != want) {
			t.Errorf("%s: %v, %v", script, got, err)
		}
	}
}

func TestTheWorkOfChildrenThatEndCounts(t *testing.T) {
	t.Parallel()
	parent := exec.CommandContext(t.Context(), "sh", "-c", `while :; do sh -c 'i=0; while [ $i -lt 20000 ]; do i=$((i+1)); done'; done`)
	if err := parent.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = parent.Process.Kill(), parent.Wait() }()
	var cpu CPU
	if _, known := cpu.Share(parent.Process.Pid); known {
		t.Error("one reading gives a share")
	}
	for deadline := time.Now().Add(time.Minute); cpu.used < 300*time.Millisecond; {
		if pause.For(t.Context(), 100*time.Millisecond); time.Now().After(deadline) {
			t.Fatalf("it has used %v", cpu.used)
		}
		if share, _ := cpu.Share(parent.Process.Pid); share < 0 || share > 100 {
			t.Fatalf("its share is %v", share)
		}
	}
	_, _ = parent.Process.Kill(), parent.Wait()
	if _, known := cpu.Share(parent.Process.Pid); known {
		t.Error("a process that has ended has a share")
	}
}
