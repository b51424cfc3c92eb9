package render

import (
	"path/filepath"
	"strings"
	"testing"

	"roster/internal/diagnosis/redact"
	v1 "roster/proto/roster/v1"
)

func TestOthersGetNoOutputOfACheckOrReload(t *testing.T) {
	const fails = "echo hunter$((1+1)); false"
	for _, target := range []Target{{Check: fails}, {Reload: fails}} {
		target.Path = filepath.Join(t.TempDir(), "file")
		_, err := target.Install(t.Context(), []byte("text"))
		report := &v1.Renderer{Failure: oneLine(err.Error())}
		if got := redact.ForOthers(report, "ask").GetFailure(); strings.Contains(got, "hunter2") || !strings.Contains(report.GetFailure(), "hunter2") {
			t.Errorf("others get %s of %s", got, report)
		}
	}
}
