package conventions

import (
	"maps"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// importRule limits which of Roster's packages some packages import. Each field is a list for [matches].
// All rules apply together. Test files may import anything.
type importRule struct {
	from string
	// A rule has one of these two.
	only, never string
}

// planner has the packages that choose placements and moves.
const planner = "fsm/placement fsm/rollout fsm/safemode fsm/whatif fsm/planner fsm/traffic fsm/users"

var importRules = []importRule{
	// The top-level folders, the lowest first.
	{from: "proto/...", only: "proto/..."},
	{from: "client/...", only: "proto/... client/..."},
	{from: "internal/...", only: "proto/... client/... internal/..."},
	{from: "fsm/...", only: "proto/... internal/... fsm/..."},
	{from: "server/...", only: "proto/... client/... internal/... fsm/... server/..."},
	{from: "agent/...", only: "proto/... client/... internal/... agent/..."},
	{from: "cmd/...", never: "integration/... scripts/..."},
	{from: "integration/...", never: "cmd/... scripts/..."},
	{from: "scripts/... !scripts/examples/...", never: "..."},

	// Users copy the examples into their own modules. The conformance suite fits any driver. The
	// checker judges the product, so it shares no code with it.
	{from: "scripts/examples/...", only: "proto/... client/..."},
	{from: "agent/daemon/conformance", only: "proto/... internal/... agent/daemon agent/host/procfs"},
	{from: "integration/rig/checker/...", only: "integration/rig/checker/..."},

	// The rules and the planner work on values. Only fsm/planner makes these from a state. Evidence from
	// outside, maintenances and explanations change no grade, placement or traffic.
	{from: "fsm/... !fsm/planner", never: "fsm"},
	{from: "fsm/... !fsm internal/health/...", never: "internal/evidence internal/maintenance internal/explain"},
	{from: "fsm/solver fsm/canonical", never: "..."},
	{from: "fsm/topology fsm/location", never: "internal/node fsm/... !fsm/solver !fsm/schema !fsm/location"},
	{from: "fsm/effect fsm/eligible fsm/floor", never: "fsm/eligible fsm/floor fsm/freeze " + planner},
	{from: "fsm/placement", never: planner},
	{from: "fsm/traffic fsm/users", never: planner + " !fsm/traffic"},
	{from: "fsm/rollout fsm/safemode", never: planner + " !fsm/placement !fsm/traffic"},
	{from: "server/leader/scale server/leader/replay", never: "fsm fsm/planner client/... internal/evidence server/... " +
		"!server/leader/scale !server/moment"},

	// Only the package agent connects its config, its link, its monitor and its workers.
	{from: "agent/... !agent", never: "agent"},
	{from: "agent/config/...", never: "agent/link agent/health/monitor agent/worker/..."},
	{from: "agent/link/...", never: "agent/... !agent/link/... !agent/decide !agent/host/tick"},
	{from: "agent/health/monitor", never: "agent/config agent/link/... agent/worker/..."},
	{from: "agent/health/monitor", never: "agent/mailserver/..."},
	{from: "agent/health/report", never: "client/... agent/... !agent/health/check !agent/health/probe !agent/decide"},

	// A worker gets all that it needs in its config. Neither it nor the list of watchers knows one kind of watcher.
	{from: "agent/worker/... agent/watch/...", never: "agent/link"},
	{from: "agent/worker/... agent/watch", never: "agent/watch/... !agent/watch"},
	{from: "agent/watch/...", never: "agent/worker/... agent/config"},
}

// matches reports whether a list of patterns has the package in a folder. "a/b" is one package, "a/b/..."
// adds those below it, and "..." is every package. A pattern that begins with "!" names an exception.
func matches(dir, patterns string) bool {
	found := false
	for pattern := range strings.FieldsSeq(patterns) {
		pattern, isException := strings.CutPrefix(pattern, "!")
		folder, withSubfolders := strings.CutSuffix(pattern, "/...")
		if pattern != "..." && dir != folder && !(withSubfolders && within(dir, folder)) {
			continue
		}
		if isException {
			return false
		}
		found = true
	}
	return found
}

// forbids returns the part of the rule that an import breaks, or "".
func (r importRule) forbids(from, target string) string {
	switch {
	case !matches(from, r.from):
		return ""
	case r.only != "" && !matches(target, r.only):
		return "only " + r.only
	case matches(target, r.never):
		return "never " + r.never
	}
	return ""
}

func TestImportsRunDownwards(t *testing.T) {
	for _, s := range product(t) {
		if !slices.ContainsFunc(importRules, func(r importRule) bool { return matches(s.dir, r.from) }) {
			t.Errorf("%s/%s is in no folder that importRules has", s.dir, s.name)
		}
		if slices.Contains(s.imports(), "github.com/hashicorp/raft") && !within(s.dir, "server/raftnode") {
			t.Errorf("%s/%s imports hashicorp/raft: only server/raftnode knows it", s.dir, s.name)
		}
		for _, target := range s.ownImports() {
			for _, r := range importRules {
				if rule := r.forbids(s.dir, target); rule != "" {
					t.Errorf("%s/%s imports %s. The rule for %s is: %s", s.dir, s.name, target, r.from, rule)
				}
			}
		}
	}
}

// A rule about a package that has moved would forbid nothing.
func TestEachImportRuleNamesExistingPackages(t *testing.T) {
	all := product(t)
	for _, r := range importRules {
		for pattern := range strings.FieldsSeq(r.from + " " + r.only + " " + r.never) {
			pattern, isException := strings.CutPrefix(pattern, "!")
			if !isException && !slices.ContainsFunc(all, func(s source) bool { return matches(s.dir, pattern) }) {
				t.Errorf("the rule for %s names %s, which has no package", r.from, pattern)
			}
		}
	}
}

// This holds whatever importRules allows, so a change there cannot close a circle.
func TestTopLevelFoldersImportEachOtherInOneDirection(t *testing.T) {
	imports := map[string]map[string]string{} // by two top-level folders: one import between them
	for _, s := range product(t) {
		from, _, _ := strings.Cut(s.dir, "/")
		if imports[from] == nil {
			imports[from] = map[string]string{}
		}
		for _, target := range s.ownImports() {
			if to, _, _ := strings.Cut(target, "/"); to != from {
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
	for _, dir := range dependenciesOfApply(t) {
		if matches(dir, planner) {
			t.Errorf("fsm depends on %s: Apply must not plan", dir)
		}
	}
}

// dependenciesOfApply returns the folders of all packages that fsm imports, also through others.
func dependenciesOfApply(t *testing.T) (dirs []string) {
	t.Helper()
	out, err := exec.Command("go", "list", "-C", root, "-deps", "./fsm").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	for path := range strings.FieldsSeq(string(out)) {
		if dir, ours := strings.CutPrefix(path, "roster/"); ours && dir != "fsm" {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}
