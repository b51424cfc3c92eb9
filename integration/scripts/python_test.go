package scripts

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/manual"
	"roster/integration/rig/require"
)

func TestThePythonClientKeepsItsRules(t *testing.T) {
	require.Real(t)
	require.ScriptTools(t)
	modules := []string{"test_calls", "test_watches", "test_config", "test_trust"}
	t.Run("the current Python", func(t *testing.T) { runPythonTests(t, currentPython(t), nil, modules...) })
	t.Run("Debian's Python", func(t *testing.T) { runPythonTests(t, systemPython, nil, modules...) })
}

func TestThePythonClientWorksWithACluster(t *testing.T) {
	require.Real(t)
	require.ScriptTools(t)
	c := cluster.New(t, cluster.Options{Validity: 90 * 24 * time.Hour})
	c.StartAgents(stepBound, cluster.Builtin(t, "mail-1", "a", "a1", "imap"))

	t.Run("the examples of the reference", func(t *testing.T) { runReference(t, c) })
	t.Run("the recipe of 0.4.0 with this clone", func(t *testing.T) { followOldRecipe(t, c) })
	t.Run("the files of 0.4.0 beside the package", func(t *testing.T) { runOldCopies(t, c) })

	var pids []string
	for _, m := range c.Members {
		pids = append(pids, fmt.Sprint(m.PID()))
	}
	env := append(adminOf(c), "TEST_PIDS="+strings.Join(pids, ","), "TEST_RAFT_ADDRESS="+c.Members[0].RaftAddress)
	t.Run("members that fail", func(t *testing.T) { runPythonTests(t, currentPython(t), env, "test_cluster") })
}

// currentPython returns the Python that the package requires, with its libraries.
func currentPython(t *testing.T) string { return filepath.Join(require.Python(t), "bin", "python3") }

// runPythonTests runs modules of client/python/tests.
func runPythonTests(t *testing.T, python string, env []string, modules ...string) {
	t.Helper()
	env = append(env, "PYTHONPATH="+pythonPackage(t))
	command := python + " -m unittest -v " + strings.Join(modules, " ")
	t.Log(shell(t, filepath.Join(pythonPackage(t), "tests"), env, command).ok(t).stderr)
}

// runReference runs the guide's blocks of Python as one script. The output of each block follows it.
func runReference(t *testing.T, c *cluster.Cluster) {
	var script, want string
	blocks := manual.Read(t, clone(t), "docs/automate/scripts.md").Blocks
	for i, b := range blocks {
		if b.Language == "python" {
			script += b.Text
			want += blocks[i+1].Text
		}
	}
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "example.py"), []byte(script), 0o600))
	got := shell(t, dir, append(adminOf(c), "PYTHONPATH="+pythonPackage(t)), currentPython(t)+" example.py").ok(t)
	if got.stdout != want || want == "" {
		t.Errorf("got %q, want %q", got.stdout, want)
	}
}

// oldRecipe is from the guide of 0.4.0.
const oldRecipe = `
protoc -I ~/roster/proto --python_out=. --grpc_python_out=. \
  --plugin=protoc-gen-grpc_python=/usr/bin/grpc_python_plugin ~/roster/proto/roster/v1/*.proto
cp ~/roster/scripts/examples/members.py .
cp ~/roster/scripts/examples/manage.py manage
`

// ownScript uses members.py as a user's script of that time does.
const ownScript = `
python3 - <<END
import grpc
from members import Members, connect
from roster.v1 import node_pb2, node_pb2_grpc
members, request = Members(), node_pb2.WatchNodesRequest()
print(next(members.watch(lambda c: node_pb2_grpc.NodeServiceStub(c).WatchNodes, request)).nodes[0].id)
try:
    members.call(lambda c: node_pb2_grpc.NodeServiceStub(c).GetNode, node_pb2.GetNodeRequest(id="none"))
except grpc.RpcError as error:
    print(error.code().name)
END
./manage status >/dev/null
`

const ownScriptPrints = "mail-1\nNOT_FOUND\n"

func followOldRecipe(t *testing.T, c *cluster.Cluster) {
	home, dir := t.TempDir(), t.TempDir()
	must(t, os.Symlink(clone(t), filepath.Join(home, "roster")))
	env := append(adminOf(c), "HOME="+home)
	if got := shell(t, dir, env, oldRecipe+ownScript).ok(t); got.stdout != ownScriptPrints {
		t.Errorf("got %+v", got)
	}
	if got := shell(t, dir, env, "rm ~/roster; ./manage status"); got.code != 1 || !strings.Contains(got.stderr, "pip install") {
		t.Errorf("without the clone and the package: %+v", got)
	}
}

func runOldCopies(t *testing.T, c *cluster.Cluster) {
	const release = "f9b01883"
	if exec.Command("git", "cat-file", "-e", release).Run() != nil {
		t.Skip("this clone lacks the commit of 0.4.0")
	}
	export := fmt.Sprintf("git -C %q archive --prefix=roster/ %s proto scripts/examples | tar -xC ~\n", clone(t), release)
	env := append(adminOf(c), "HOME="+t.TempDir(), "PYTHONPATH="+pythonPackage(t))
	example := "~/roster/scripts/examples/python.py mail-1 >/dev/null"
	if got := shell(t, t.TempDir(), env, export+oldRecipe+ownScript+example).ok(t); got.stdout != ownScriptPrints {
		t.Errorf("got %+v", got)
	}
}

// offlinePip returns variables with which python3 is the current Python, and pip needs no network.
func offlinePip(t *testing.T) []string {
	t.Helper()
	wheels := filepath.Join(require.Python(t), "wheels")
	return []string{
		pathWith(t, currentPython(t)),
		"PIP_CONFIG_FILE=/dev/null", "PIP_NO_INDEX=1", "PIP_NO_CACHE_DIR=1", "PIP_FIND_LINKS=" + wheels,
	}
}

// shell runs commands in a folder, with `roster` and Debian's Python in the path.
func shell(t *testing.T, dir string, env []string, commands string) result {
	t.Helper()
	r := &reader{t: t, dir: dir, env: append(env, pathWithTools(t))}
	return r.startShell(commands).wait()
}

func pythonPackage(t *testing.T) string { return filepath.Join(clone(t), "client", "python") }
