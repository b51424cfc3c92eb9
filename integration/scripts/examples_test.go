package scripts

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"roster/integration/rig/require"
)

// examples runs the example scripts for the API against the members of a dev cluster.
func examples(t *testing.T, d *devCluster) {
	t.Helper()
	env := d.operator()
	t.Run("curl", func(t *testing.T) {
		if _, err := exec.LookPath("curl"); err != nil {
			t.Skip("needs curl: it is not installed")
		}
		r := run(t, env, "examples/curl.sh", "node-1").ok(t)
		for _, want := range []string{`"state": "ok"`, `"nodes": [`, `"generation": `, `"changes": []`, `"code": "invalid_argument"`, `"kind":"node.cordoned"`, `"kind":"node.uncordoned"`} {
			if !strings.Contains(r.stdout, want) {
				t.Errorf("%s is missing in\n%s", want, r.stdout)
			}
		}
		if n := strings.Count(r.stdout, `"kind":"node.cordoned"`); n != 1 {
			t.Errorf("one request id cordoned %d times", n)
		}
		if r := run(t, env, "examples/curl.sh", "node-77"); r.code == 0 || !strings.Contains(r.stderr, "HTTP 404") {
			t.Errorf("of a node that there is not: exit code %d\n%s", r.code, r.stderr)
		}
		if r := run(t, nil, "examples/curl.sh", "node-1"); r.code == 0 || !strings.Contains(r.stderr, "ROSTER_HTTP") {
			t.Errorf("without a member: exit code %d\n%s", r.code, r.stderr)
		}
	})
	t.Run("python", func(t *testing.T) {
		require.ScriptTools(t)
		r := run(t, env, "examples/python.py", "node-1").ok(t)
		for _, want := range []string{"status: STATUS_STATE_OK", " node.cordoned roster://", " node.uncordoned roster://"} {
			if !strings.Contains(r.stdout, want) {
				t.Errorf("%s is missing in\n%s", want, r.stdout)
			}
		}
	})
	t.Run("grpcurl", func(t *testing.T) {
		env := env
		if program := os.Getenv("GRPCURL"); program == "" {
			require.SlowPart(t)
			// The first build can take longer than a script may run.
			build := exec.CommandContext(t.Context(), "go", "-C", "../..", "tool", "-modfile=tools.mod", "grpcurl", "-version")
			if out, err := build.CombinedOutput(); err != nil {
				t.Fatalf("build grpcurl: %v\n%s", err, out)
			}
		}
		r := run(t, env, "examples/grpcurl.sh", "node-1").ok(t)
		for _, want := range []string{"roster.v1.FreezeService", ".google.protobuf.Duration duration = 3", "STATUS_STATE_OK", `"scope": "node:node-1"`, `there is no node "there-is-none"`, `"kind": "freeze.ended"`} {
			if !strings.Contains(r.stdout, want) {
				t.Errorf("%s is missing in\n%s", want, r.stdout)
			}
		}
	})
}

// operator returns the environment variables that `dev-cluster.sh env` prints.
func (d *devCluster) operator() (env []string) {
	d.t.Helper()
	for line := range strings.Lines(d.run("env").ok(d.t).stdout) {
		env = append(env, strings.ReplaceAll(strings.TrimPrefix(strings.TrimSpace(line), "export "), "'", ""))
	}
	return env
}
