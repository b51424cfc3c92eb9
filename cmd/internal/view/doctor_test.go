package view

import (
	"strings"
	"testing"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestStatusCountsOpenItemsUnlessThatHidesAFault(t *testing.T) {
	s := &v1.Status{State: v1.StatusState_STATUS_STATE_DEGRADED, Findings: []*v1.Finding{{
		Cause: reasons.New(reasons.NodeDown, "node", "mail-1"), Effects: []*v1.Reason{reasons.New(reasons.EffectServed, "services", "imap")},
	}}}
	without := Status(Look{}, s, false)
	s.OpenItems = new(uint32(3))
	line := openItemsLine(Look{}, s)
	if with := Status(Look{}, s, false); !strings.Contains(with, "3 items") || strings.Replace(with, line, "", 1) != without {
		t.Errorf("status is:\n%s", with)
	}
	if full := Status(Look{Lines: strings.Count(without, "\n") + 1}, s, false); full != without {
		t.Errorf("on a full screen, status is:\n%s", full)
	}
}
