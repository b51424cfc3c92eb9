package rpc

import (
	"testing"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/health"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/stop"
)

func TestADaemonThatWouldNotStartAgainMayNotStop(t *testing.T) {
	const serving, stopped = v1.ServiceState_SERVICE_STATE_SERVING, v1.ServiceState_SERVICE_STATE_STOPPED
	for name, c := range map[string]struct {
		state   v1.ServiceState
		sick    bool
		warning string
		refuses bool
	}{
		"it serves":                 {serving, false, health.WarnCannotStart, true},
		"it is sick, and may heal":  {serving, true, health.WarnCannotStart, true},
		"it is stopped":             {stopped, false, health.WarnCannotStart, false},
		"Dovecot's config is wrong": {serving, false, usergroup.WarnReloadFails, true},
		"another warning":           {serving, false, health.WarnFlaps, false},
	} {
		l := serve(t)
		l.log.RegisterAs("n", fixture.Instance("n"), fixture.Claims("imap"))
		l.log.Must(fsm.Command(&storev1.ReportNode{
			Id: "n", Instance: fixture.Instance("n"), ReportedGeneration: l.node("n").GetGeneration(),
			Reports: []*v1.ServiceReport{{Service: "imap", State: c.state, CheckFailed: c.sick, Sessions: new(uint32(0)), Notices: []*v1.Notice{{Code: c.warning}}}},
		}))
		answer, err := l.nodes().CheckStop(t.Context(), &v1.CheckStopRequest{Nodes: []string{"n"}, AllowStop: true})
		l.must(err)
		if named := len(stop.Only(answer.GetReasons(), reasons.NodeWouldNotStart)) > 0; named != c.refuses || answer.GetOk() == c.refuses {
			t.Errorf("%s: %v", name, answer)
		}
		drain, err := l.nodes().DrainNode(t.Context(), &v1.DrainNodeRequest{Id: "n"})
		if l.must(err); len(stop.Only(drain.GetWarnings(), reasons.NodeWouldNotStart)) > 0 != c.refuses {
			t.Errorf("%s: the drain says %v", name, drain)
		}
	}
}
