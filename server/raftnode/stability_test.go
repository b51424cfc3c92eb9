package raftnode

import (
	"testing"
	"time"
)

func TestPaceCountsWhatHappenedLately(t *testing.T) {
	var p stability
	now := time.Now()
	for i, age := range []time.Duration{time.Hour, 20 * time.Minute, 9 * time.Minute, time.Minute, 0} {
		at := now.Add(-age)
		p.recordLeader(uint64(i+1), at)
		p.recordLeader(uint64(i+1), at) // the same leader, reported again
		p.recordPause(age/1000+time.Millisecond, at)
	}
	p.recordPause(time.Minute, now) // a member that came back
	if changes, slowest := p.summary(now); changes != 3 || slowest != 541*time.Millisecond {
		t.Errorf("%d changes, and the longest pause was %s", changes, slowest)
	}
}

func TestTheFittingProfileWaitsTwiceAsLongAsTheLongestPause(t *testing.T) {
	for slowest, want := range map[time.Duration]string{
		0:                      "--profile relaxed",
		250 * time.Millisecond: "--profile relaxed",
		400 * time.Millisecond: "--profile wan --round-trip 81",
		away:                   "--profile wan --round-trip 601",
	} {
		if have := FittingProfile(slowest); have != want {
			t.Errorf("%s: %s, not %s", slowest, have, want)
		}
	}
}
