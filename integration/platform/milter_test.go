package platform

import (
	"fmt"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/proto/reasons"
)

// Without its milter, Postfix 3.11 greets with 421, and an older one defers MAIL. Both still listen and answer.
func TestADeadMilterOnEachHostIsOneSharedFault(t *testing.T) {
	require.Slow(t)
	t.Parallel() // it waits most of the time
	p := start(t, platform.Options{Hosts: 3})
	if p == nil {
		return
	}
	var repairs []func()
	for _, h := range p.Hosts {
		repairs = append(repairs, platform.MilterDead(h))
	}
	p.Until(platform.Bound, "all nodes are sick, and safe mode is on", func(s *cluster.Status) error {
		for _, e := range s.Listed {
			if e.Service == "smtp-inbound" && e.State != reasons.WordSick {
				return fmt.Errorf("%+v", e)
			}
		}
		return unless(s.Sentences.Include(reasons.SafeModeFailing), s.Sentences.String())
	})
	t.Logf("%s%v", p.Hosts[0].Sh("postconf mail_version"), p.StatusOK())
	cluster.Until(t, platform.Bound, "no node is closed", p.noneClosed)
	for _, repair := range repairs {
		repair()
	}
	cluster.Until(t, platform.Bound, "all works", p.allWorks)
}
