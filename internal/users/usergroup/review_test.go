package usergroup

import (
	"strings"
	"testing"

	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

func TestAGapThatIsCorrectedOnDiskDoesNotAskForThatCorrection(t *testing.T) {
	proven := &v1.UserGuard{Proven: true}
	r := Review{Gaps: []diagnosis.Text{{Cause: "a gap", Fix: "edit-it"}}, Disk: proven}
	found := r.Notices(proven, v1.Grouping_GROUPING_BY_NAME)
	if len(found) != 1 || found[0].GetCode() != WarnGap || strings.Contains(found[0].GetText(), "edit-it") {
		t.Errorf("the notices are %v", found)
	}
}
