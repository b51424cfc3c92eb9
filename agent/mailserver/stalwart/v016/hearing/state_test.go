package hearing

import (
	"strings"
	"testing"
	"time"
)

func TestOnlyMissedChangesOfOtherNodesMakeAProcessDeaf(t *testing.T) {
	// A look is the stored marker and the cached one. The marker 0 is by this node. Looks are 40 s apart.
	for name, c := range map[string]struct {
		looks                 string
		heard, deaf, replaced bool
	}{
		"nobody writes":             {"11 11 11 11 11", false, false, false},
		"its own change":            {"11 00", false, false, false},
		"each change arrives late":  {"11 21 32 43 54 65", true, false, false},
		"one change is lost":        {"11 22 32 32 32 32 32", true, false, false},
		"it stops hearing":          {"11 22 32 42 52 62", true, true, true},
		"its own change is no cure": {"11 22 32 42 52 62 00", true, true, true},
		"it recovers":               {"11 22 32 42 52 62 77", true, false, false},
		"it has never heard":        {"11 21 31 41 51 61", false, true, false},
	} {
		marker := func(digit byte) string { return markerPrefix("mail-" + string(digit)) }
		var h state
		for i, look := range strings.Fields(c.looks) {
			h = h.after(View{marker(look[0]), marker(look[1])}, "mail-0", time.Unix(int64(40*i), 0))
		}
		if h.Heard != c.heard || h.isDeaf() != c.deaf || h.needsNewProcess(UsualTimes) != c.replaced {
			t.Errorf("%s: %+v", name, h)
		}
		if h.needsNewProcess(Times{Resubscribes: time.Hour}) {
			t.Errorf("%s: the process gets no time to recover", name)
		}
	}
}

func TestALockedMarkerTakesFewConnections(t *testing.T) {
	var h state
	writes := 0
	for second := int64(0); second < 3*3600; second += 5 {
		now := time.Unix(second, 0)
		if h = h.after(View{"locked", "locked"}, "mail-0", now); h.mustWrite("mail-0", UsualTimes, now) {
			h, writes = h.afterWrite(true), writes+1
		}
	}
	if writes != 4 {
		t.Errorf("%d writes in three hours", writes)
	}
}

func TestAfterAnOutageAProcessMustHearAgain(t *testing.T) {
	// At the look "--", the store fails.
	for name, c := range map[string]struct {
		looks           string
		unproven, stale bool
	}{
		"one slow answer":           {"11 22 -- 22 33", false, false},
		"an outage":                 {"11 22 -- -- 22", true, false},
		"a change from before it":   {"11 22 -- -- 33", true, false},
		"one failure, and one miss": {"11 22 -- 32 32", true, false},
		"it hears again":            {"11 22 -- -- 22 33", false, true},
		"it was deaf":               {"11 22 32 42 52 62 77", false, true},
	} {
		var h state
		for i, look := range strings.Fields(c.looks) {
			if look == "--" {
				h = h.afterFailure(true)
			} else {
				h = h.after(View{look[:1], look[1:]}, "mail-0", time.Unix(int64(5*i), 0))
			}
		}
		if h.Unproven != c.unproven || h.Stale != c.stale {
			t.Errorf("%s: %+v", name, h)
		}
	}
}
