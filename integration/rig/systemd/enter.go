package systemd

import (
	"os"
	"strings"
	"testing"

	"roster/integration/rig/netns"
)

// inside is set in the environment of a test that runs on a booted host.
const inside = "ROSTER_TEST_SYSTEMD"

// binary is the path of the test program on that host.
const binary = "/usr/local/lib/roster.test"

// Enter boots a host, runs the test again on it, and reports how that run ended. On the
// host, Enter returns true. In the first process it returns false, and the test must
// return.
func Enter(t *testing.T) bool {
	t.Helper()
	if os.Getenv(inside) != "" {
		return true
	}
	n, ok := netns.Enter(t)
	if !ok {
		return false
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(self)
	if err != nil {
		t.Fatal(err)
	}
	h := Boot(t, n.Host(), map[string]string{binary: string(text)})
	cmd := h.Command(binary, "-test.run", "^"+t.Name()+"$", "-test.v", "-test.count", "1")
	cmd.Env = append(os.Environ(), inside+"=1")
	out, err := cmd.CombinedOutput()
	switch {
	case err != nil:
		t.Fatalf("on its own host: %v\n%s", err, out)
	case !strings.Contains(string(out), "--- PASS: "+t.Name()):
		t.Fatalf("on its own host it did not run:\n%s", out)
	}
	t.Logf("%s", out)
	return false
}
