package command

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/internal/diagnosis/redact"
	v1 "roster/proto/roster/v1"
)

func TestOthersGetNoOutputOfACommand(t *testing.T) {
	r := Runner{Spec: daemon.Spec{Dir: t.TempDir()}}
	script := func(end string) []string { return []string{"sh", "-c", "echo hunter2; " + end} }
	_, killed := r.Output(t.Context(), script("kill -9 $$"))
	_, late := Runner{Spec: r.Spec, Within: time.Second}.Output(t.Context(), script("sleep 60"))
	_, noNumber := Control{Runner: r}.number(t.Context(), "queue", script("true"), nil)
	failed := r.Run(t.Context(), script("exit 1"))
	for _, err := range []error{killed, late, noNumber, failed, errors.New(r.DescribeLog(0))} {
		if got := redact.ForOthers(&v1.Notice{Text: err.Error()}, "ask").GetText(); strings.Contains(got, "hunter2") {
			t.Errorf("others get %s", got)
		}
	}
}

func TestNoCutOfALogLeavesAPieceOfAnAddressOrASecret(t *testing.T) {
	r := Runner{Spec: daemon.Spec{Dir: t.TempDir()}}
	known := []redact.Value{redact.NewValue("QQQ1QQQ2QQQ3", nil)}
	for after := range 1100 {
		line := "QQQ1QQQ2QQQ3 to=<QQQQQQQQ@example.org> " + strings.Repeat(".", after)
		if err := os.WriteFile(r.LogPath(), []byte(strings.Repeat(". ", 100)+line), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := redact.Values(r.DescribeLog(0), known); strings.Contains(got, "QQQ") {
			t.Fatal(got)
		}
	}
}

func TestALongOutputEndsWithAGap(t *testing.T) {
	var output limitedBuffer
	for range 3 {
		_, _ = output.Write(make([]byte, longestOutput))
	}
	if got := string(output[longestOutput:]); got != redact.Gap {
		t.Errorf("it ends with %.20q", got)
	}
}
