package main

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"roster/cmd/internal/dev"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/fsm/topology"
	"roster/integration/rig/await"
)

// verb runs a command in this process and returns its output.
func verb(t *testing.T, args ...string) (string, error) {
	t.Helper()
	var out bytes.Buffer
	sh := &shell{in: strings.NewReader(""), out: &out, err: io.Discard, format: view.AsTable}
	root := newRoot(sh)
	root.SetArgs(args)
	err := root.ExecuteContext(t.Context())
	return out.String(), err
}

// asJSON runs a command and returns its answer, without the fields that only a
// real cluster has.
func asJSON(t *testing.T, args ...string) map[string]any {
	t.Helper()
	text, err := verb(t, append(args, "-o", "json")...)
	if err != nil {
		t.Fatalf("roster %s: %s", strings.Join(args, " "), exit.Sentence(err))
	}
	var answer map[string]any
	if err := json.Unmarshal([]byte(text), &answer); err != nil {
		t.Fatal(err)
	}
	plan := answer["plan"].(map[string]any)
	delete(plan, "basis")
	delete(plan, "expected_duration") // only a cluster knows its sessions
	delete(plan, "revision")
	return answer
}

// A real cluster with one member runs the weighted example on ten nodes.
// Commands must give the same answers for it as for the same simulated cluster.
func TestACanaryIsControlledAndOfflineAnswersMatchTheCluster(t *testing.T) {
	ctx := t.Context()
	dir := t.TempDir()
	file := func(name string, content []byte) string {
		path := filepath.Join(dir, name+".yaml")
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	nodes := file("nodes", topology.ExampleNodes())
	files := map[string]string{}
	for _, name := range topology.Examples() {
		source, _ := topology.Example(name)
		files[name] = file(name, source)
	}
	weighted, err := os.ReadFile(files["weighted"])
	if err != nil {
		t.Fatal(err)
	}
	top, err := topology.Parse("weighted", weighted)
	if err != nil {
		t.Fatal(err)
	}
	ten := topology.SampleNodes(10)
	cluster, err := dev.Start(ctx, dev.Options{Members: 1, Nodes: ten, Dir: dir, Version: "test"}, top)
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()
	live := []string{"--member", cluster.Addresses()[0], "--timeout", "60s"}
	ask := func(args ...string) string {
		t.Helper()
		text, err := verb(t, append(args, live...)...)
		if err != nil {
			t.Fatalf("roster %s: %s", strings.Join(args, " "), exit.Sentence(err))
		}
		return text
	}
	waitFor(t, func() bool { return strings.Count(ask("node", "list"), "\nnode-") == len(ten) }, nil)
	// On a busy machine a node may be late. A topology is refused meanwhile.
	apply := func(args ...string) {
		t.Helper()
		var err error
		waitFor(t, func() bool {
			_, err = verb(t, slices.Concat([]string{"topology", "apply", "--yes"}, args, live)...)
			return err == nil
		}, func() { t.Log(exit.Sentence(err)) })
	}
	apply("-f", files["weighted"], "--wait")

	for _, name := range topology.Examples() {
		input := asJSON(t, "topology", "plan", "-f", files[name], "--nodes", nodes, "--from", files["weighted"])
		var diff string
		// On a busy machine a node may be late. Then the plan waits for it.
		waitFor(t, func() bool {
			diff = cmp.Diff(asJSON(t, append([]string{"topology", "plan", "-f", files[name]}, live...)...), input)
			return diff == ""
		}, func() { t.Logf("the plan to %s: -live +offline\n%s", name, diff) })
	}
	if text := ask("status"); !strings.Contains(text, "topology weighted, revision 1") {
		t.Errorf("status says\n%s", text)
	}
	waitFor(t, func() bool {
		return strings.Contains(ask("explain", "imap", "node-1"), "\nimap on node-1: wanted there, for pool imap\n")
	}, func() { t.Log(ask("explain", "imap", "node-1")) })
	if text := ask("topology", "export", "-o", "mermaid"); !strings.Contains(text, `subgraph g1["imap"]`) {
		t.Errorf("the drawing is\n%s", text)
	}

	// The canary must be healthy for a day, so the rollout stays in this state
	// while the test controls it.
	paired, err := os.ReadFile(files["paired"])
	if err != nil {
		t.Fatal(err)
	}
	careful := file("careful", append(paired, "policy: {rollout: {canary: 1, bake: 24h}}\n"...))
	apply("-f", careful, "--allow-stop")
	ask("rollout", "pause", "--reason", "look first")
	if text := ask("rollout", "status"); !strings.Contains(text, "paused since ") || !strings.Contains(text, "look first") {
		t.Errorf("rollout status says\n%s", text)
	}
	ask("rollout", "resume")
	waitFor(t, func() bool { return strings.Contains(ask("rollout", "status"), "Rollout canary") }, nil)
	if text := ask("rollout", "abort", "--yes", "--wait"); !strings.Contains(text, "The rollout of revision 3 is finished.") {
		t.Errorf("abort says\n%s", text)
	}
	var waves []any
	waitFor(t, func() bool {
		back := asJSON(t, append([]string{"topology", "plan", "-f", files["weighted"]}, live...)...)
		waves = back["plan"].(map[string]any)["waves"].([]any)
		return len(waves) == 0
	}, func() { t.Logf("it has not walked back: %v", waves) })
	if _, err := verb(t, append([]string{"rollout", "abort", "--yes"}, live...)...); exit.Code(err) != exit.Failed {
		t.Errorf("nothing is left to abort, and it says %v", err)
	}
}

// waitFor waits until a condition is true. If that takes too long, it calls
// tell and fails the test.
func waitFor(t *testing.T, so func() bool, tell func()) {
	t.Helper()
	defer func() {
		if t.Failed() && tell != nil {
			tell()
		}
	}()
	await.True(t, time.Minute, "the condition", so)
}
