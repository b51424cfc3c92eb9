package explain

import (
	"testing"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestEachWaitSaysWhatEndsIt(t *testing.T) {
	held := func(why string) *v1.Reason {
		return reasons.With(reasons.New(reasons.MoveHeld), reasons.New(why, "until", "2100-01-01T00:00:00Z"))
	}
	for _, c := range []struct {
		cause *v1.Reason
		by    v1.EndedBy
		holds bool
	}{
		{reasons.New(reasons.ServiceStarting), ByTime, false},
		{held(reasons.Frozen), ByTime, true},
		{held(reasons.PolicyNeedsApproval), ByOperator, true},
		{reasons.New(reasons.FloorBlocksMove), ByRepair, true},
		{reasons.New(reasons.ServiceCheckFails), ByRepair, true},
		{reasons.New(reasons.ServiceCheckFails, "replaceable", "true"), ByTime, false},
	} {
		all := []*v1.Problem{{Cause: c.cause, Subject: Subject(c.cause)}, {Cause: reasons.New(reasons.DrainsPending)}}
		MarkWaits(all, nil)
		if w := all[0].GetWait(); w.GetEndedBy() != c.by || w.GetBlocks() != c.holds {
			t.Errorf("%s has the wait %v", reasons.Key(c.cause), w)
		}
		if next := all[1].GetWait(); next.GetEndedBy() != c.by || next.GetBlocks() {
			t.Errorf("the move after %s has the wait %v", reasons.Key(c.cause), next)
		}
	}
}
