package conventions

import (
	"go/ast"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"roster/integration/rig/require"
)

func page(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(name)))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// testsOf returns the names of all tests, with their packages.
func testsOf(t *testing.T) map[string]bool {
	t.Helper()
	all := map[string]bool{}
	for _, s := range sources(t) {
		if !strings.HasSuffix(s.name, "_test.go") {
			continue
		}
		for _, d := range s.file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv == nil {
				all[s.dir+" "+f.Name.Name] = true
			}
		}
	}
	return all
}

// testdata/failures.txt names the tests for each failure in the tables of docs/reference/placement.md.
// If such a test was renamed or deleted, nothing proves the fact any more.
func TestEachFactAboutFailuresHasAnExistingTest(t *testing.T) {
	const list = "integration/conventions/testdata/failures.txt"
	text, tests := page(t, "docs/reference/placement.md"), testsOf(t)
	proven, fact := map[string]bool{}, ""
	for line := range strings.SplitSeq(page(t, list), "\n") {
		if test, ok := strings.CutPrefix(line, "\t"); ok {
			proven[fact] = true
			if !tests[test] {
				t.Errorf("%s: there is no test %s", list, test)
			}
		} else if !strings.HasPrefix(line, "#") {
			fact = line
			source, quote := text, fact
			if name, rest, ok := strings.Cut(fact, ".md: "); ok {
				source, quote = page(t, name+".md"), rest
			}
			if !strings.Contains(strings.Join(strings.Fields(source), " "), quote) {
				t.Errorf("%s: the page does not say %q", list, fact)
			}
		}
	}
	rows := regexp.MustCompile(`(?m)^\| \*\*(.*?)\*\*`).FindAllStringSubmatch(text, -1)
	if len(rows) == 0 {
		t.Fatal("the page has no rows")
	}
	for _, row := range rows {
		if !proven[row[1]] {
			t.Errorf("%s has no test for %q", list, row[1])
		}
	}
}

// The agent's unit must not stop the agent's daemons together with the agent. It also
// must not restrict the agent, since the daemons inherit all restrictions.
func TestTheUnitsAreReadBySystemdAndTheAgentsLeavesItsDaemonsAlone(t *testing.T) {
	require.Real(t)
	agent, server := page(t, "scripts/packages/units/roster-agent.service"), page(t, "scripts/packages/units/roster-server.service")
	for _, key := range []string{"KillMode=process", "OOMPolicy=continue", "Restart=always", "StartLimitIntervalSec=0"} {
		if !strings.Contains(agent, "\n"+key+"\n") {
			t.Errorf("the agent's unit lacks %s", key)
		}
	}
	for _, key := range []string{
		"NoNewPrivileges", "PrivateTmp", "ProtectSystem", "ProtectHome", "PrivateDevices", "CapabilityBoundingSet", "User", "DynamicUser",
		"SystemCallFilter", "MemoryDenyWriteExecute", "RestrictSUIDSGID", "PrivateNetwork", "UMask", "MemoryMax", "RuntimeMaxSec", "WatchdogSec",
	} {
		if strings.Contains(agent, "\n"+key+"=") {
			t.Errorf("the agent's unit sets %s, for every daemon that it starts", key)
		}
	}
	for _, key := range []string{"User=roster", "Restart=always", "ProtectSystem=strict", "StateDirectory=roster/member", "NoNewPrivileges=yes"} {
		if !strings.Contains(server, "\n"+key+"\n") {
			t.Errorf("the member's unit lacks %s", key)
		}
	}
	analyze, err := exec.LookPath("systemd-analyze")
	if err != nil {
		t.Log("no systemd-analyze here: the keys above are all that was looked at")
		return
	}
	dir := t.TempDir()
	for name, text := range map[string]string{"roster-agent.service": agent, "roster-server.service": server} {
		// systemd-analyze fails if the program does not exist.
		text = strings.ReplaceAll(text, "/usr/bin/roster", "/bin/true")
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if out, err := exec.CommandContext(t.Context(), analyze, "verify", file).CombinedOutput(); err != nil || strings.Contains(string(out), name) {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
}
