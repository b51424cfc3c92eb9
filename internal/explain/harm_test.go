package explain

import (
	"testing"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestTheHeadlinePromisesNothingThatAFindingContradicts(t *testing.T) {
	with := func(effect string) []*v1.Finding { return []*v1.Finding{{Effects: []*v1.Reason{{Code: effect}}}} }
	const ok, degraded = v1.StatusState_STATUS_STATE_OK, v1.StatusState_STATUS_STATE_DEGRADED
	for _, c := range []struct {
		status *v1.Status
		plain  bool
	}{
		{&v1.Status{State: ok, Findings: []*v1.Finding{{}}}, true},
		{&v1.Status{State: ok, Findings: with(reasons.EffectMailAtRisk)}, false},
		{&v1.Status{State: degraded, Findings: with(reasons.EffectServed)}, true},
		{&v1.Status{State: degraded, Findings: with(reasons.EffectUnserved)}, false},
		{&v1.Status{State: degraded, Services: map[string]*v1.ServiceStatus{"imap": {Floor: 2}}}, false},
	} {
		if got := Headline(c.status); (got == reasons.State(c.status.GetState())) != c.plain {
			t.Errorf("%v has the headline %q", c.status, got)
		}
	}
}
