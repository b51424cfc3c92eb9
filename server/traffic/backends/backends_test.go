package backends

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"roster/integration/rig/fixture"
)

func TestOnlyInALargeClusterTheRecentRuleWaitsForAWave(t *testing.T) {
	for nodes, waits := range map[int]bool{3: false, largeCluster: true} {
		synctest.Test(t, func(t *testing.T) {
			log, s := fixture.New(t), new(Source)
			for i := range nodes {
				log.Register(fmt.Sprint("n-", i), "imap")
			}
			first := s.Recent(log.Machine.State())
			log.Apply("{name: a, pools: [{name: p, services: [imap], count: 1}]}")
			if old := s.Recent(log.Machine.State()) == first; old != waits {
				t.Errorf("with %d nodes, the rule is the old one: %v", nodes, old)
			}
			time.Sleep(waveTime(log.Machine.State()))
			log.Apply("{name: b, pools: [{name: p, services: [imap], count: 2}]}")
			if s.Recent(log.Machine.State()) == first {
				t.Error("a second topology delays the rule again")
			}
		})
	}
}
