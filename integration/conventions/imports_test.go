// Package conventions checks the project's own rules: which packages may import which, what
// pure packages may use, that every package has a comment about what it owns, and that
// the module files are tidy. It imports no other package except generated messages.
package conventions

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"roster/integration/rig/require"
)

const root = "../.."

// rules are the packages for one topology or one record. shared are the packages that
// both the state machine and the planner use.
var (
	rules  = []string{"proto", "internal/diagnosis", "internal/health", "internal/lookup", "internal/slice", "internal/unplaced", "internal/users/usergroup", "fsm/internal/schema", "fsm/solver", "fsm/topology", "fsm/location", "fsm/record"}
	shared = []string{"proto", "internal/diagnosis", "internal/health", "internal/lookup", "internal/mail/service", "internal/slice", "internal/unplaced", "internal/users/usergroup", "fsm/internal/poolsize", "fsm/internal/schema", "fsm/solver", "fsm/topology", "fsm/location", "fsm/record", "fsm/effect", "fsm/eligible", "fsm/floor", "fsm/freeze"}
)

// belowAgent are the folders that know nothing of a whole agent.
var belowAgent = []string{"proto", "client", "internal", "agent/check", "agent/daemon", "agent/probe"}

// inAgent returns the folders of some internal packages of the agent.
func inAgent(names ...string) (folders []string) {
	for _, name := range names {
		folders = append(folders, "agent/internal/"+name)
	}
	return folders
}

// mayImport lists, for each folder, the folders that its packages may import. The first entry that
// contains a package applies to it. Test files may import anything.
var mayImport = []struct {
	folder  string
	allowed []string
}{
	// These parts have narrower rules than their top-level folders.
	{"fsm/solver", nil},
	{"fsm/topology", []string{"proto", "internal/slice", "fsm/internal/schema", "fsm/solver", "internal/load/metric", "internal/mail/background"}},
	{"fsm/location", []string{"proto", "internal/slice"}},
	{"fsm/record", []string{"proto", "internal/diagnosis", "internal/health", "internal/lookup", "internal/slice", "internal/mail/background", "internal/unplaced", "internal/users/usergroup"}},
	{"fsm/canonical", nil},
	{"fsm/effect", rules},
	{"fsm/eligible", append(rules, "fsm/effect")},
	{"fsm/floor", append(rules, "fsm/effect")},
	{"fsm/freeze", append(rules, "fsm/effect", "fsm/eligible")},
	{"fsm/internal/users", append(shared, "fsm/internal/fence", "fsm/internal/traffic")},
	{"fsm/placement", shared},
	{"fsm/rollout", append(shared, "internal/onlynode", "fsm/internal/traffic", "fsm/placement")},
	{"fsm/safemode", append(shared, "fsm/placement")},
	{"fsm/whatif", append(shared, "fsm/safemode", "fsm/canonical", "fsm/placement", "fsm/rollout", "internal/onlynode", "fsm/internal/traffic", "fsm/internal/users", "internal/zone", "internal/mail/background", "internal/mail/taskreload")},
	{"fsm/planner", []string{"proto", "fsm"}},
	{"server/internal/scale", []string{"proto", "internal/health", "internal/slice", "fsm/floor", "fsm/location", "fsm/placement", "fsm/record", "fsm/whatif", "internal/load/metric"}},
	{"server/internal/replay", append(shared, "fsm/placement", "fsm/rollout", "fsm/whatif", "internal/load/loadfile", "internal/load/metric", "server/internal/moment", "server/internal/scale")},
	{"agent/internal/config", slices.Concat(belowAgent, inAgent("balancer", "external", "mailserver", "secrets", "link/setfile", "watch/versions"))},
	{"agent/internal/link", append(inAgent("decide", "link", "tick"), "proto", "client", "internal")},
	{"agent/internal/health/monitor", slices.Concat(belowAgent, inAgent("balancer", "decide", "jsonfile", "watch/mailcert", "health/report"))},
	{"agent/internal/health/report", append(inAgent("decide"), "proto", "internal/health", "internal/health/checkpart", "internal/diagnosis", "internal/slice", "agent/check")},
	{"agent/daemon/conformance", []string{"proto", "agent/daemon", "integration"}}, // it is only for tests
	{"scripts/examples", []string{"proto", "client"}}, // users copy them into their own modules
	{"integration/rig/checker", []string{"integration/rig/checker"}},

	// The top-level folders, the lowest first.
	{"proto", []string{"proto"}},
	{"client", []string{"proto", "client"}},
	{"internal", []string{"proto", "client", "internal"}},
	{"fsm", append(shared, "internal/evidence", "internal/fsmread", "internal/maintenance", "fsm/internal/fence", "fsm/canonical")}, // what Apply may use
	{"server", []string{"proto", "client", "internal", "fsm", "server"}},
	{"agent", []string{"proto", "client", "internal", "agent"}},
	{"cmd", []string{"proto", "client", "internal", "fsm", "server", "agent", "cmd"}},
	{"integration", []string{"proto", "client", "internal", "fsm", "server", "agent", "integration"}},
	{"scripts", nil},
}

var topLevel = []string{"proto", "server", "fsm", "agent", "client", "scripts", "integration", "cmd", "internal", "docs", "testdata"}

// pure packages make decisions. They get the time as an argument and never read a
// clock.
var pure = []string{"internal/diagnosis/agenttext", "internal/diagnosis", "internal/explain", "server/internal/problems", "server/internal/incident", "internal/mail/taskreload", "internal/diagnosis/errtext", "internal/evidence", "agent/internal/watch/queue/mailflow", "internal/health", "internal/lookup", "internal/slice", "internal/mail/background", "agent/internal/decide", "agent/internal/health/report", "internal/mail/service", "server/internal/moment", "server/internal/scale", "server/internal/replay", "fsm/solver", "fsm/topology", "fsm/location", "fsm/record", "fsm/effect", "fsm/eligible", "fsm/floor", "fsm/freeze", "fsm/placement", "fsm/rollout", "fsm/safemode", "fsm/whatif", "internal/onlynode", "fsm/internal/traffic", "fsm/internal/users", "fsm/internal/fence", "internal/unplaced", "internal/users/usergroup", "internal/maintenance"}

var impure = []string{
	"os", "io", "bufio", "net", "log", "math/rand", "crypto/rand", "sync", "runtime", "syscall",
	"google.golang.org/grpc", "github.com/hashicorp/raft", "github.com/google/uuid",
}

var clockCalls = map[string]bool{
	"Now": true, "Since": true, "Until": true, "Sleep": true, "After": true, "AfterFunc": true,
	"Tick": true, "NewTimer": true, "NewTicker": true,
}

type source struct {
	dir  string // path from the root, with slashes
	name string
	file *ast.File
}

// parsed reads the source files once for all tests.
var parsed = sync.OnceValues(func() ([]source, error) {
	var out []source
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, _ := filepath.Rel(root, path)
		if d.IsDir() {
			if rel != "." && strings.HasPrefix(d.Name(), ".") || d.Name() == "testdata" {
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(path, ".go") {
			return nil
		}
		f, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
		if err != nil {
			return err
		}
		out = append(out, source{filepath.ToSlash(filepath.Dir(rel)), d.Name(), f})
		return nil
	})
	return out, err
})

func sources(t *testing.T) []source {
	t.Helper()
	out, err := parsed()
	if err != nil {
		t.Fatal(err)
	}
	if len(out) < 20 {
		t.Fatalf("found only %d Go files: the walk looks in the wrong place", len(out))
	}
	return out
}

func within(dir, folder string) bool { return dir == folder || strings.HasPrefix(dir, folder+"/") }

func TestImportsRunDownwards(t *testing.T) {
	for _, s := range sources(t) {
		if strings.HasSuffix(s.name, "_test.go") {
			continue
		}
		var allowed []string
		found := false
		for _, r := range mayImport {
			if within(s.dir, r.folder) {
				allowed, found = r.allowed, true
				break
			}
		}
		if !found {
			t.Errorf("%s/%s is in no folder that mayImport lists", s.dir, s.name)
			continue
		}
		for _, imp := range s.file.Imports {
			path, _ := strconv.Unquote(imp.Path.Value)
			if path == "github.com/hashicorp/raft" && !within(s.dir, "server/raftnode") {
				t.Errorf("%s/%s imports hashicorp/raft: only server/raftnode knows it", s.dir, s.name)
			}
			target, ours := strings.CutPrefix(path, "roster/")
			if !ours {
				continue
			}
			if !slices.ContainsFunc(allowed, func(folder string) bool { return within(target, folder) }) {
				t.Errorf("%s/%s imports %s, which lies above it", s.dir, s.name, target)
			}
		}
	}
}

// This holds whatever mayImport allows, so a new entry there cannot close a circle.
func TestTopLevelFoldersImportEachOtherInOneDirection(t *testing.T) {
	imports := map[string]map[string]string{} // by two top-level folders: one import between them
	for _, s := range sources(t) {
		from, _, _ := strings.Cut(s.dir, "/")
		if imports[from] == nil {
			imports[from] = map[string]string{}
		}
		for _, imp := range s.file.Imports {
			path, _ := strconv.Unquote(imp.Path.Value)
			target, ours := strings.CutPrefix(path, "roster/")
			if to, _, _ := strings.Cut(target, "/"); ours && to != from && !strings.HasSuffix(s.name, "_test.go") {
				imports[from][to] = s.dir + "/" + s.name + " imports " + target
			}
		}
	}
	for _, folder := range topLevel {
		if circle := importChain(imports, folder, folder, map[string]bool{}); circle != nil {
			t.Errorf("%s depends on itself:\n  %s", folder, strings.Join(circle, "\n  "))
		}
	}
}

// importChain returns imports that lead from one top-level folder to another, or nil.
func importChain(imports map[string]map[string]string, from, to string, seen map[string]bool) []string {
	if direct, there := imports[from][to]; there {
		return []string{direct}
	}
	seen[from] = true
	for _, next := range slices.Sorted(maps.Keys(imports[from])) {
		if seen[next] {
			continue
		}
		if rest := importChain(imports, next, to, seen); rest != nil {
			return append([]string{imports[from][next]}, rest...)
		}
	}
	return nil
}

// Members of two versions apply the same log and must get the same state. A newer
// version may plan better, so the state machine must not use the planner.
func TestTheStateMachineNeverPlans(t *testing.T) {
	out, err := exec.Command("go", "list", "-C", root, "-deps", "./fsm").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	for _, dependency := range strings.Fields(string(out)) {
		for _, planner := range []string{"placement", "rollout", "whatif", "planner"} {
			if dependency == "roster/fsm/"+planner {
				t.Errorf("fsm depends on %s: Apply must not plan", dependency)
			}
		}
	}
}

func TestPurePackagesKnowNoClockRandomnessOrIO(t *testing.T) {
	for _, s := range sources(t) {
		if strings.HasSuffix(s.name, "_test.go") {
			continue
		}
		isPure := false
		for _, p := range pure {
			isPure = isPure || within(s.dir, p)
		}
		if !isPure {
			continue
		}
		for _, imp := range s.file.Imports {
			path, _ := strconv.Unquote(imp.Path.Value)
			for _, bad := range impure {
				if within(path, bad) {
					t.Errorf("%s/%s imports %s: a pure package must not", s.dir, s.name, path)
				}
			}
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			sel, ok := n.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			if x, ok := sel.X.(*ast.Ident); ok && x.Name == "time" && clockCalls[sel.Sel.Name] {
				t.Errorf("%s/%s calls time.%s: time is an argument", s.dir, s.name, sel.Sel.Name)
			}
			return true
		})
	}
}

func TestTheStateMachineAsksNoClock(t *testing.T) {
	for _, s := range sources(t) {
		if s.dir != "fsm" || strings.HasSuffix(s.name, "_test.go") {
			continue
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			if sel, ok := n.(*ast.SelectorExpr); ok {
				if x, ok := sel.X.(*ast.Ident); ok && x.Name == "time" && clockCalls[sel.Sel.Name] {
					t.Errorf("fsm/%s calls time.%s: Apply must be the same on every member", s.name, sel.Sel.Name)
				}
			}
			return true
		})
		for _, imp := range s.file.Imports {
			if p, _ := strconv.Unquote(imp.Path.Value); strings.HasSuffix(p, "rand") || strings.HasPrefix(p, "math/rand") || p == "os" || p == "net" {
				t.Errorf("fsm/%s imports %s: Apply must be the same on every member", s.name, p)
			}
		}
	}
}

func TestEveryPackageSaysWhatItOwns(t *testing.T) {
	said := map[string]string{}
	dirs := map[string]bool{}
	for _, s := range sources(t) {
		if strings.HasSuffix(s.name, ".pb.go") {
			continue
		}
		onlyTests := strings.HasSuffix(s.name, "_test.go") && s.dir != "integration/conventions"
		if !onlyTests {
			dirs[s.dir] = true
		}
		if s.file.Doc != nil {
			said[s.dir] += s.file.Doc.Text()
		}
	}
	for dir := range dirs {
		if len(strings.Fields(said[dir])) < 8 {
			t.Errorf("%s has no package comment of at least a sentence", dir)
		}
	}
}

func TestCodeIsOnlyInTheKnownTopLevelFolders(t *testing.T) {
	require.Real(t)
	out, err := exec.Command("git", "-C", root, "ls-files").Output()
	if err != nil {
		t.Skip("not a git checkout")
	}
	for _, f := range strings.Split(strings.TrimSpace(string(out)), "\n") {
		top, _, nested := strings.Cut(f, "/")
		if !nested || strings.HasPrefix(top, ".") {
			continue
		}
		ok := false
		for _, d := range topLevel {
			ok = ok || top == d
		}
		if !ok {
			t.Errorf("%s: %s is not a known top-level folder", f, top)
		}
	}
}
