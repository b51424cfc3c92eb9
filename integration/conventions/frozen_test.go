package conventions

import (
	"testing"
)

// frozenSentence is in the comment of each package that is frozen whole.
const frozenSentence = "The package is frozen: a change of its results needs a schema."

// frozenInPart are the packages that Apply uses, and that also have rules which may change. The messages
// in proto have rules of their own. Move a rule to a frozen package before you extend this list.
const frozenInPart = "proto/... fsm/topology internal/diagnosis internal/maintenance internal/users/usergroup"

// Members of two versions apply the same log. So a reader must see from a package's comment whether a
// change there needs a schema.
func TestApplyImportsOnlyFrozenPackages(t *testing.T) {
	frozen := declaring(t, frozenSentence)
	for _, s := range product(t) {
		if s.dir != "fsm" && !frozen[s.dir] {
			continue
		}
		for _, target := range s.ownImports() {
			if !frozen[target] && !matches(target, frozenInPart) {
				t.Errorf("%s/%s imports %s, which is not frozen; fix: move the rule to a package that says %q", s.dir, s.name, target, frozenSentence)
			}
		}
	}
}

// This includes imports through the packages that are frozen only in part.
func TestApplyKnowsNoRuleAboutANodeThatMayChange(t *testing.T) {
	for _, dir := range dependenciesOfApply(t) {
		if matches(dir, "internal/health/... fsm/eligible") {
			t.Errorf("fsm depends on %s; fix: move the rule that Apply needs to internal/node", dir)
		}
	}
}
