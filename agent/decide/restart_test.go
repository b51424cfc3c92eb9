package decide

import (
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/agent/health/probe"
)

func TestANewAgentReportsAHangAfterOneProbe(t *testing.T) {
	p := Probe{Err: probe.ErrTimeout, Was: serving}
	r, _ := Daemon{Seen: daemon.Observation{Running: true}}.Probed(Service{State: unseen}, Choice{}, p, Probes{Answered: true}.After(p), time.Second)
	if r.GetState() != failing || r.GetGone() {
		t.Error(r)
	}
}
