package reach

import (
	"testing"
	"time"
)

func TestWhoReachesWhom(t *testing.T) {
	now := time.Unix(1000, 0)
	voters := []string{"m1", "m2", "m3"}
	table := NewTable()
	judge := func(what, member string, reached, unreached bool) {
		t.Helper()
		if have := table.Reached(member, voters, now); have != reached {
			t.Errorf("%s: most reach %s: %v", what, member, have)
		}
		if have := table.Unreached(member, voters, now); have != unreached {
			t.Errorf("%s: most do not reach %s: %v", what, member, have)
		}
	}
	judge("nothing is known", "m2", false, false)
	table.Tried("m1", map[string]bool{"m2": false, "m3": true}, now)
	judge("one misses it", "m2", false, false)
	judge("one reaches it", "m3", true, false)
	table.Reported("m3", map[string]time.Duration{"m2": 7 * time.Second}, now)
	judge("two miss it", "m2", false, true)

	now = now.Add(2 * time.Second)
	table.Tried("m1", map[string]bool{"m2": false, "m3": true}, now)
	if by := table.By("m2", now); by["m1"] != 2*time.Second || by["m3"] != 9*time.Second {
		t.Errorf("m2 is missed by %v", by)
	}
	if of := table.Of("m1", now); len(of) != 1 || of["m2"] != 2*time.Second {
		t.Errorf("m1 misses %v", of)
	}
	now = now.Add(reportLasts)
	judge("one of the reports is old", "m2", false, false)
	table.Tried("m1", map[string]bool{"m2": true, "m3": true}, now)
	judge("it is reached again", "m2", true, false)

	voters = voters[:2]
	table.Tried("m1", map[string]bool{"m2": false}, now)
	judge("the other one of two misses it", "m2", false, true)
}

func TestTheAbsenceOfAMemberIsNoFaultOfItsAddress(t *testing.T) {
	now := time.Unix(1000, 0)
	table := NewTable()
	table.Reported("m2", nil, now)
	for range 10 { // m2 is stopped
		now = now.Add(time.Second)
		table.Tried("m1", map[string]bool{"m2": false}, now)
	}
	if by := table.By("m2", now); by["m1"] != 9*time.Second {
		t.Errorf("while m2 is away, it is missed by %v", by)
	}
	table.Reported("m2", nil, now) // it runs again, and m1 has not connected yet
	now = now.Add(time.Second)
	table.Reported("m2", nil, now)
	if by := table.By("m2", now); by["m1"] != time.Second {
		t.Errorf("after its return, m2 is missed by %v", by)
	}
}
