package consent

import (
	"testing"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAPlanIsRefusedUntilEachOfItsNeedsIsGiven(t *testing.T) {
	needsAll := &v1.Plan{Needs: []string{AllowShortage, AllowStop, AllowBelowFloor}}
	all := Given{Stop: true, Shortage: true, BelowFloor: true}
	for name, c := range map[string]struct {
		plan          *v1.Plan
		given         Given
		reason, needs string
	}{
		"a harmless plan":  {&v1.Plan{}, Given{}, "", ""},
		"no consent":       {needsAll, Given{}, Shortage, "allow_shortage,allow_stop,allow_below_floor"},
		"one consent":      {needsAll, Given{Shortage: true}, NeedsAllowStop, "allow_stop,allow_below_floor"},
		"two consents":     {needsAll, Given{Shortage: true, Stop: true}, NeedsAllowBelowFloor, "allow_below_floor"},
		"every consent":    {needsAll, all, "", ""},
		"a broken promise": {&v1.Plan{Unkept: []*v1.Reason{{Code: reasons.PromiseBroken}}}, all, Survives, ""},
		"no floor":         {&v1.Plan{Notices: []*v1.Reason{{Code: reasons.AlwaysOnNeedsFloor}}}, all, Impossible, ""},
	} {
		got := c.given.Refusal(c.plan)
		if got.GetCode() != c.reason || got.GetArgs()["needs"] != c.needs {
			t.Errorf("%s: got %v, want %q with needs %q", name, got, c.reason, c.needs)
		}
	}
}

func TestEachServiceThatEndsMustBeNamed(t *testing.T) {
	plan := &v1.Plan{Needs: []string{AllowEnd}, Ends: []string{"pop3", "z.test"}}
	for _, given := range []Given{{}, {Stop: true}, {End: []string{"pop3"}}, {End: []string{"imap", "z.test"}}} {
		if why := given.Refusal(plan); why.GetCode() != NeedsAllowEnd {
			t.Errorf("with %v, the refusal is %v", given, why)
		}
	}
	if why := (Given{End: []string{"z.test", "pop3"}}).Refusal(plan); why != nil {
		t.Errorf("both are named, and the refusal is %v", why)
	}
}
