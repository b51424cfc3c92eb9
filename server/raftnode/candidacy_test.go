package raftnode

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAnUnreachedMemberLetsOthersGoFirstButNotForEver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		unreached := false
		n := &Node{cfg: Config{Unreached: func() bool { return unreached }}, began: time.Now()}
		if !n.mayRequestVotes() {
			t.Error("a member that others reach does not stand for election")
		}
		unreached = true
		if n.mayRequestVotes() {
			t.Error("a member that others do not reach stands for election at once")
		}
		time.Sleep(n.leaderlessTimeout())
		if !n.mayRequestVotes() {
			t.Error("a member that others do not reach never stands for election")
		}
	})
}
