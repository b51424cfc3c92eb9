package conventions

import (
	"go/ast"
	"slices"
	"strings"
	"testing"
)

// impure are the packages that a pure package must not import, with those below them.
var impure = []string{
	"os", "io", "bufio", "net", "log", "math/rand", "crypto/rand", "sync", "runtime", "syscall",
	"google.golang.org/grpc", "github.com/hashicorp/raft", "github.com/google/uuid",
}

// onlyParse are below an impure package, but only read and write text.
var onlyParse = []string{"net/netip", "net/url"}

var clockCalls = []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker"}

// purePackages returns the folders of the packages that have no clock, randomness, IO or log. These are
// the packages below fsm, and those whose comment says "The package is pure" or "It is pure".
func purePackages(t *testing.T) map[string]bool {
	t.Helper()
	pure := declaring(t, "The package is pure", "It is pure")
	for _, s := range product(t) {
		hasCache := s.dir == "fsm/canonical"
		if strings.HasPrefix(s.dir, "fsm/") && !hasCache {
			pure[s.dir] = true
		}
	}
	return pure
}

func TestPurePackagesKnowNoClockRandomnessOrIO(t *testing.T) {
	pure := purePackages(t)
	for _, s := range product(t) {
		if !pure[s.dir] {
			continue
		}
		for _, path := range s.imports() {
			isImpure := slices.ContainsFunc(impure, func(folder string) bool { return within(path, folder) })
			if isImpure && !slices.Contains(onlyParse, path) {
				t.Errorf("%s/%s imports %s: a pure package must not", s.dir, s.name, path)
			}
		}
		for _, call := range clockCallsIn(s) {
			t.Errorf("%s/%s calls time.%s: time is an argument", s.dir, s.name, call)
		}
	}
}

// This also notices if a shared rule loses the sentence that makes it pure.
func TestRulesImportOnlyPurePackagesFromInternal(t *testing.T) {
	pure := purePackages(t)
	for _, s := range product(t) {
		if !matches(s.dir, "fsm/... internal/health server/leader/scale agent/decide agent/health/report") {
			continue
		}
		for _, target := range s.ownImports() {
			if within(target, "internal") && !pure[target] {
				t.Errorf("%s/%s imports %s, whose comment does not say \"The package is pure\"", s.dir, s.name, target)
			}
		}
	}
}

func TestTheStateMachineAsksNoClock(t *testing.T) {
	for _, s := range product(t) {
		if s.dir != "fsm" {
			continue
		}
		for _, call := range clockCallsIn(s) {
			t.Errorf("fsm/%s calls time.%s: Apply must be the same on every member", s.name, call)
		}
		for _, path := range s.imports() {
			if strings.HasSuffix(path, "rand") || within(path, "math/rand") || path == "os" || path == "net" {
				t.Errorf("fsm/%s imports %s: Apply must be the same on every member", s.name, path)
			}
		}
	}
}

// clockCallsIn returns the functions of package time that a file uses to read the clock or to wait.
func clockCallsIn(s source) (names []string) {
	for n := range ast.Preorder(s.file) {
		use, is := n.(*ast.SelectorExpr)
		if !is {
			continue
		}
		if from, is := use.X.(*ast.Ident); is && from.Name == "time" && slices.Contains(clockCalls, use.Sel.Name) {
			names = append(names, use.Sel.Name)
		}
	}
	return names
}
