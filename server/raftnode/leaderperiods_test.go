package raftnode

import (
	"testing"
	"time"
)

// A suspended member does not see what happens. Meanwhile, its group may lose its
// quorum and be recovered.
func TestASuspensionBeginsANewLeaderPeriod(t *testing.T) {
	const patience = 2 * time.Second
	var w leaderPeriods
	begun := time.Now()
	for i := range 3 {
		w.record(true, begun.Add(time.Duration(i)*time.Second), patience)
	}
	if !w.since.Equal(begun) {
		t.Errorf("it works since %s, not since %s", w.since, begun)
	}
	resumed := begun.Add(time.Hour)
	w.record(true, resumed, patience)
	if !w.since.Equal(resumed) {
		t.Errorf("after an hour in which it was suspended, it works since %s", w.since)
	}
}

func TestPeriodsWithALeaderOutlastRestarts(t *testing.T) {
	begun, dir := time.Now(), t.TempDir()
	for restart := range 3 {
		var w leaderPeriods
		_, w.earlier = readProbe(dir)
		for i := range 3 {
			w.record(true, begun.Add(time.Duration(restart)*time.Hour+time.Duration(i)*time.Second), time.Minute)
		}
		probe := newDiskWatch(dir, 0)
		probe.periods = w.times
		must(t, probe.writeProbe(begun))
		epoch := uint64(begun.Add(time.Second).UnixMilli())
		if !w.covers(epoch, time.Second) || w.covers(epoch, time.Minute) {
			t.Errorf("after %d restarts it remembers %v", restart, w.times())
		}
	}
}

func TestARecoveredMemberIsNotEndedByOneThatWasSuspended(t *testing.T) {
	begun := time.Now()
	n := &Node{timing: proportional(lanHeartbeat), began: begun}
	for _, step := range []struct {
		after  time.Duration
		worked bool
		want   bool
	}{
		{time.Second, true, true}, // it has just started
		{time.Second, false, false},
		{time.Hour, true, false},
		{time.Hour + n.leaderlessTimeout(), true, false},
		{time.Hour + n.leaderlessTimeout() + time.Second, false, false}, // the break restarted the wait
		{2 * time.Hour, true, false},
		{2*time.Hour + 2*n.leaderlessTimeout(), true, true},
	} {
		if got := n.oldLeaderConfirmed(step.worked, begun.Add(step.after)); got != step.want {
			t.Errorf("after %s: %t", step.after, got)
		}
	}
}
