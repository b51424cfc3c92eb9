package decide

import (
	"errors"
	"testing"

	"roster/agent/daemon"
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

func TestAFormerUnitIsBlockedOnlyIfNoFaultOfAStartIsSeen(t *testing.T) {
	faulty := daemon.Observation{Running: true}
	faulty.AddStartFault(errors.New("a port is taken"))
	for name, c := range map[string]struct {
		facts Daemon
		may   bool
	}{
		"it runs":              {Daemon{Seen: daemon.Observation{Running: true}}, true},
		"its unit runs it":     {Daemon{Seen: daemon.Observation{Adoptable: true}}, true},
		"it has crashed":       {Daemon{Seen: daemon.Observation{Crashed: true}}, true},
		"it cannot be seen":    {Daemon{Seen: daemon.Observation{Running: true}, Unseen: true}, false},
		"its start would fail": {Daemon{Seen: faulty}, false},
	} {
		if got := c.facts.MayBlockUnit(); got != c.may {
			t.Errorf("%s: %v", name, got)
		}
	}
}
