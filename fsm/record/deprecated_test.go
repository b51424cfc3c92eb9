package record

import (
	"testing"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Roster itself does not use these types, so only this test would notice a lost value.
func TestTheReleasedTypesKeepTheirAnswers(t *testing.T) {
	daemon := func(series string) *v1.DaemonReport {
		return &v1.DaemonReport{StoreUse: &v1.StoreUse{Store: "a", Series: series, Admitted: true}}
	}
	n := &v1.Node{
		Id: "n-1", Daemons: []*v1.DaemonReport{daemon("0.15")},
		Reports: []*v1.ServiceReport{{Service: "imap", Sessions: new(uint32(2)), Notices: []*v1.Notice{{Text: "odd"}}}},
	}
	if left := InUse(n); left.None() || left.Reason("n-1").GetArgs()["open"] != "imap=2" {
		t.Errorf("left: %v", left)
	}
	if all := Notices(n); len(all) != 1 || all[0].GetText() != "odd" || !all[0].MayHideFailure() {
		t.Errorf("notices: %v", all)
	}
	if why := UsersOfStores([]*v1.Node{n}).Conflict("n-2", daemon("0.16")); why.GetCode() != reasons.SeriesConflict {
		t.Errorf("conflict: %v", why)
	}
}
