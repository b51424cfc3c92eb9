package raftnode

import (
	"testing"
	"time"
)

func TestOnlyALargeClusterHasLongerTimeoutsThanItsProfile(t *testing.T) {
	lan := proportional(250 * time.Millisecond)
	for nodes, want := range map[int]time.Duration{0: lan.heartbeat, 1000: lan.heartbeat, 10_000: 2500 * time.Millisecond, 100_000: longestTimeout} {
		if got := lan.timeoutFor(nodes); got != want {
			t.Errorf("%d nodes: %v, want %v", nodes, got, want)
		}
	}
}
