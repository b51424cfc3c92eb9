package users

import (
	"log/slog"
	"strings"
	"testing"

	"roster/agent/daemon"
)

func TestOnlyTheLogHasTheOutputAndTheArgumentsOfAFence(t *testing.T) {
	var log strings.Builder
	c := Config{Logger: slog.New(slog.NewTextHandler(&log, nil))}
	err := fenceCommand(c, daemon.Spec{Dir: t.TempDir()}, []string{"sh", "-c", "echo hunter2; exit 7"})(t.Context(), "mail-2")
	if err == nil || strings.Contains(err.Error(), "hunter2") || !strings.Contains(err.Error(), "7") {
		t.Errorf("members get %v", err)
	}
	if !strings.Contains(log.String(), "hunter2") {
		t.Errorf("the log has %q", log.String())
	}
}
