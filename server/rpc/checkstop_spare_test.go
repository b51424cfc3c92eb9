package rpc

import (
	"testing"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/health"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/stop"
)

func TestAnIdleCheckHoldsAStopOnlyIfItHasPassedOnTheSpare(t *testing.T) {
	for name, c := range map[string]struct {
		passedStopped, passedRunning, passedElsewhere bool
		holds                                         bool
	}{
		"it has never started":                 {passedElsewhere: true},
		"the check needs its daemon":           {passedRunning: true},
		"it has passed while stopped":          {passedStopped: true, holds: true},
		"it has served, and other spares pass": {passedRunning: true, passedElsewhere: true, holds: true},
	} {
		t.Run(name, func(t *testing.T) {
			l := serve(t)
			for _, id := range []string{"n-1", "spare"} {
				l.log.RegisterAs(id, fixture.Instance(id), fixture.Claims("imap"))
			}
			l.log.Apply("{name: t, pools: [{name: imap, services: [imap], count: 1}]}")
			l.serves("imap", "imap", "n-1")
			l.settle()
			report := &v1.ServiceReport{Service: "imap", State: v1.ServiceState_SERVICE_STATE_STOPPED, Signals: []*v1.Signal{
				{Name: health.Works, Passed: c.passedRunning},
				{Name: health.IdleCheck, Value: health.False, Passed: c.passedStopped, PassedElsewhere: c.passedElsewhere},
			}}
			l.log.Must(fsm.Command(&storev1.ReportNode{
				Id: "spare", Instance: fixture.Instance("spare"), ReportedGeneration: l.node("spare").GetGeneration(), Reports: []*v1.ServiceReport{report},
			}))
			if is := health.Of(l.node("spare"), "imap"); (is.Grade != health.Good) != c.holds || (is.Preference() != health.Good) != (c.holds || c.passedElsewhere) {
				t.Errorf("the spare has %+v", is)
			}
			answer, err := l.nodes().CheckStop(t.Context(), &v1.CheckStopRequest{Nodes: []string{"n-1"}, Drain: true})
			l.must(err)
			drain, err := l.nodes().DrainNode(t.Context(), &v1.DrainNodeRequest{RequestId: l.RequestID(), Id: "n-1"})
			l.must(err)
			if waits := len(stop.Only(drain.GetWarnings(), reasons.DrainWaits)) > 0; answer.GetOk() == c.holds || waits != c.holds {
				t.Errorf("ok-to-stop says %v %v, and a drain %v", answer.GetOk(), reasons.Keys(answer.GetReasons()), drain)
			}
		})
	}
}
