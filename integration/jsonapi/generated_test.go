package jsonapi

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/manual"
	"roster/integration/rig/require"
)

const root = "../.."

func TestAGeneratedClientReadsStatusAppliesAndDrains(t *testing.T) {
	require.Long(t)
	require.TLSClients(t)
	t.Parallel()
	c := cluster.New(t, options(1))
	c.StartAgents(bound, cluster.Builtin(t, "node-1", "a", "a1", "imap"), cluster.Builtin(t, "node-2", "a", "a2", "imap"))
	folder, url := filepath.Join(c.Dir, "ann"), "https://"+c.Members[0].HTTPAddress
	c.Order(bound, "user", "create", "ann", "--role", "admin", "--out", folder)
	program := buildExample(t, folder, url)

	source := "name: generated\npools: [{name: imap, services: [imap], count: 1}]\npolicy: {max_moving: 100%, drain_delay: 0s}\n"
	file := c.File("topology.yaml", source)
	printed := run(t, folder, program, url, file, "node-1")
	if err := manual.CompareOutput("status: ok, 2 nodes\nrevision: 1\ndraining: node-1", printed); err != nil {
		t.Error(err)
	}
	members := newCaller(t, c)
	members.await("TopologyService/GetTopology", nil, "revision.source", source)
	members.call("NodeService/GetNode", object{"id": "node-1"}, "node.settings.drain")
	members.await("ClusterService/GetStatus", nil, "status.services.imap.nodes.0", "node-2")

	// Now the status has a topology and a drain, and the last call is refused.
	again := exec.CommandContext(t.Context(), program, url, file, "node-9")
	again.Dir = folder
	out, err := again.CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); !exited || !strings.Contains(string(out), "NO_SUCH_NODE: ") {
		t.Errorf("the drain of an unknown node: %v\n%s", err, out)
	}
}

// buildExample runs the manual's recipe in a user's folder, and builds the example with its result.
// The generator and its runtime have the versions of tools.mod.
func buildExample(t *testing.T, folder, url string) (program string) {
	var recipe string
	for _, block := range manual.Read(t, root, "docs/reference/api.md").Blocks {
		if strings.Contains(block.Text, "oapi-codegen") {
			recipe = strings.ReplaceAll(block.Text, "https://m1.example.org:7402", url)
		}
	}
	generator := strings.TrimSpace(run(t, root, "go", "tool", "-modfile=tools.mod", "-n", "oapi-codegen"))
	run(t, folder, "env", "PATH="+filepath.Dir(generator)+":"+os.Getenv("PATH"), "bash", "-ec", recipe)
	run(t, root, "cp", "scripts/examples/openapi.go", folder)
	program = filepath.Join(folder, "example")
	run(t, root, "go", "build", "-modfile=tools.mod", "-o", program, filepath.Join(folder, "client.go"), filepath.Join(folder, "openapi.go"))
	return program
}

// run runs a program in a folder, and returns its standard output. It must succeed.
func run(t *testing.T, folder string, argv ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	cmd.Dir, cmd.Stderr = folder, &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %v\n%s%s", argv, err, out, &stderr)
	}
	return string(out)
}
