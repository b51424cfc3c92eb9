package conventions

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"roster/integration/rig/require"
)

// vulnerable returns the URL of a database with one vulnerability. It is in grpc.NewServer, in
// versions before fixed.
func vulnerable(t *testing.T, fixed string) string {
	t.Helper()
	dir := t.TempDir()
	const modified = `"modified": "2026-01-01T00:00:00Z"`
	for name, text := range map[string]string{
		"index/db.json":      `{` + modified + `}`,
		"index/modules.json": `[{"path": "google.golang.org/grpc", "vulns": [{"id": "GO-2026-0001", ` + modified + `}]}]`,
		"index/vulns.json":   `[{"id": "GO-2026-0001", ` + modified + `}]`,
		"ID/GO-2026-0001.json": `{"schema_version": "1.3.1", "id": "GO-2026-0001", ` + modified + `, "database_specific": {"url": "https://example.org"},
			"affected": [{"package": {"name": "google.golang.org/grpc", "ecosystem": "Go"},
				"ranges": [{"type": "SEMVER", "events": [{"introduced": "0"}, {"fixed": "` + fixed + `"}]}],
				"ecosystem_specific": {"imports": [{"path": "google.golang.org/grpc", "symbols": ["NewServer"]}]}}]}`,
	} {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return "file://" + dir
}

func TestVulncheckTellsAllResultsApart(t *testing.T) {
	require.Slow(t)
	for _, c := range []struct {
		name, database string
		code           int
	}{
		{"none", vulnerable(t, "0.0.1"), 0},
		{"no database", "file:///nonexistent", 2},
		{"one", vulnerable(t, "99.0.0"), 3},
	} {
		cmd := exec.Command("../../scripts/vulncheck.sh")
		cmd.Env = append(os.Environ(), "GOVULNDB="+c.database)
		out, _ := cmd.CombinedOutput()
		if got := cmd.ProcessState.ExitCode(); got != c.code {
			t.Errorf("%s: exit code %d, want %d\n%s", c.name, got, c.code, out)
		}
	}
}
