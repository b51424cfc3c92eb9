package users

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	v1 "roster/proto/roster/v1"
)

func TestAFenceThatHasWorkedMayFailOneTest(t *testing.T) {
	failure := errors.New("no answer")
	var r fenceResult
	for i, step := range []struct {
		err   error
		works bool
	}{{failure, false}, {nil, true}, {failure, true}, {nil, true}, {failure, true}, {failure, false}, {failure, false}} {
		if r = r.after(step.err, time.Time{}); r.works != step.works {
			t.Errorf("after test %d, works is %v", i+1, r.works)
		}
	}
}

func TestThePeersOutlastABootAndARecovery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		h := start(t, dir, "first")
		want := func(table *v1.UserTable, unconfirmed bool, addresses ...string) {
			t.Helper()
			h.after(table, func() {
				if stored := ReadStored(h.cfg); stored.Unconfirmed != unconfirmed || !slices.Equal(h.admitted, addresses) {
					t.Errorf("after version %d, it has stored %+v, and admits %v", table.GetVersion(), stored, h.admitted)
				}
			})
		}
		want(h.table(1, 10), false, "a", "b")
		h.stop()
		h = start(t, dir, "second")
		want(nil, true, "a", "b")
		recovering, recovered := h.table(2, 10), h.table(3, 10)
		recovering.Recovering, recovering.Hosts[1].Address, recovered.Hosts[1].Address = true, "c", "c"
		want(recovering, true, "a", "b", "c")
		want(recovered, false, "a", "c")
	})
}
