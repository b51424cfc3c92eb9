package decide

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestAFormerUnitIsBlockedAtTheActivationAndUnblockedOnlyInObserveMode(t *testing.T) {
	for name, c := range map[string]struct {
		known             bool
		blocked           Restraint
		takesOver, letsGo bool
	}{
		"observed":           {true, Restraint{Observe: true}, false, true},
		"active":             {true, Restraint{}, true, false},
		"frozen":             {true, Restraint{Why: "freeze"}, false, false},
		"its set is damaged": {false, Restraint{Observe: true}, false, false},
	} {
		g := Goal{Known: c.known, Services: map[string]Request{"imap": {Wanted: v1.Wanted_WANTED_SERVING, Blocked: c.blocked}}}
		if g.TakesOver() != c.takesOver || g.LetsGo() != c.letsGo {
			t.Errorf("%s: takes over: %v, lets go: %v", name, g.TakesOver(), g.LetsGo())
		}
	}
}
