package users

import (
	"testing"
	"testing/synctest"

	"roster/internal/diagnosis"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

func TestAReviewKeepsTheGroupsOffAndStopsNothing(t *testing.T) {
	for code, review := range map[string]usergroup.Review{
		usergroup.WarnGap:              {Gaps: []diagnosis.Text{{Cause: "a gap"}}},
		usergroup.WarnReloadAddsGap:    {DiskGaps: []diagnosis.Text{{Cause: "a gap"}}},
		usergroup.WarnReloadStops:      {Disk: &v1.UserGuard{Fault: "a fault"}},
		usergroup.WarnDoubt:            {Doubts: []diagnosis.Text{{Cause: "a doubt"}}},
		usergroup.WarnPasswordReadable: {Password: diagnosis.Plain("all can read it")},
		usergroup.WarnReloadFails:      {Invalid: diagnosis.Plain("a typo")},
	} {
		synctest.Test(t, func(t *testing.T) {
			h := start(t, t.TempDir(), "first")
			h.with(func() { h.review = review })
			for i, by := range []v1.Grouping{v1.Grouping_GROUPING_OFF, v1.Grouping_GROUPING_BY_NAME} {
				table := h.table(uint64(i+1), 10)
				table.Grouping = by
				h.after(table, func() {
					refused := h.last.GetGuard().GetFault() != ""
					if h.closed != nil || refused == usergroup.On(by) {
						t.Errorf("%s, %v: it reports %v, and is closed for %v", code, by, h.last.GetGuard(), h.closed)
					}
				})
				notices := h.Notices()
				if warns := len(notices) == 1 && notices[0].GetCode() == code; warns != usergroup.On(by) {
					t.Errorf("%s, %v: the notices are %v", code, by, notices)
				}
			}
		})
	}
}
