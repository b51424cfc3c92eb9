package view

import (
	"strings"
	"testing"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAStopCheckSaysEachFigureOnceOnATerminal(t *testing.T) {
	for _, code := range []string{reasons.StopKeepsFloor, reasons.StopBreaksFloor} {
		got := StopCheck(Look{Width: 100}, []string{"a"}, false, &v1.CheckStopResponse{
			Reasons: []*v1.Reason{reasons.New(code, "service", "imap", "ready", "4", "floor", "5")},
			Ready:   map[string]uint32{"imap": 4, "jmap": 6},
		})
		for _, figure := range []string{"4", "5", "6"} {
			if strings.Count(got, figure) != 1 {
				t.Errorf("%s is not said once:\n%s", figure, got)
			}
		}
	}
}
