package status

import (
	"strings"
	"testing"
	"time"

	"roster/proto/reasons"
)

func TestStatusSaysThatLeadershipChangesOftenAndWhichTimeoutsFit(t *testing.T) {
	log := serving(t)
	for changes, want := range map[int]int{tooManyChanges - 1: 0, tooManyChanges: 2} {
		s := new(Cache).Compute(Input{
			State: log.Machine.State(), Now: time.Now(), Leader: "m1", AnsweredBy: "m1",
			Pace: Pace{Changes: changes, Window: 10 * time.Minute, Slowest: 412 * time.Millisecond, Flags: "--profile relaxed"},
		})
		reported := 0
		for _, key := range reasons.Keys(s.GetSentences()) {
			if key == "LEADER_CHANGES changes=5 duration=10m slowest=410ms" || strings.HasPrefix(key, "FIX_LEADER_CHANGES flags=") {
				reported++
			}
		}
		if reported != want {
			t.Errorf("%d changes: %v", changes, reasons.Keys(s.GetSentences()))
		}
	}
}
