package agent

import (
	"testing"
	"testing/synctest"
	"time"

	"roster/agent/internal/balancer"
	"roster/agent/internal/decide"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func TestBalancersHearOfStartsFailuresAndDrains(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		claims := []*v1.ServiceClaim{{Name: "imap", Daemon: "mail"}}
		a := &Agent{claims: &v1.NodeClaims{Services: claims}, held: newHeldSet(claims, false), reports: newReports(claims)}
		mail := &daemonState{a: a, needs: []*daemonState{{a: a}}}
		recall := func() { a.reports.recall(nil, a.held, map[string]*daemonState{"mail": mail}) }
		want := func(w v1.Wanted) {
			a.held.replace(&v1.AssignmentSet{Assignments: []*v1.Assignment{{Service: "imap", Wanted: w}}}, changeLimits{})
		}
		report := func(state v1.ServiceState) {
			now, _ := a.held.taskOf("mail")
			a.reports.put(now, &v1.ServiceReport{Service: "imap", State: state})
		}
		ready := func(weight uint32) balancer.Answer { return balancer.Answer{State: balancer.Ready, Weight: weight} }
		down, drain := balancer.Answer{State: balancer.Down}, balancer.Answer{State: balancer.Drain}
		for _, step := range []struct {
			name string
			do   func()
			want balancer.Answer
		}{
			{"no set", func() {}, down},
			{"the stored set, before a probe", func() { want(serving); recall() }, ready(100)},
			{"the first probe of a running daemon", func() { report(v1.ServiceState_SERVICE_STATE_SERVING) }, ready(100)},
			{"a start", func() { report(v1.ServiceState_SERVICE_STATE_STARTING) }, down},
			{"its probe", func() { report(v1.ServiceState_SERVICE_STATE_SERVING) }, ready(10)},
			{"half of the time", func() { time.Sleep(fullWeightAfter / 2) }, ready(50)},
			{"a weight", func() { a.hear(&v1.HeartbeatAck{Weights: map[string]uint32{"imap": 40}}); time.Sleep(time.Hour) }, ready(40)},
			{"a failed check", func() { mail.needs[0].put(false, true, true) }, ready(40)},
			{"a confirmation", func() { a.hear(&v1.HeartbeatAck{Refused: []*v1.RefusedService{{Service: "imap"}}}) }, drain},
			{"no member", func() { time.Sleep(decide.ConfirmedFor) }, ready(100)},
			{"a drain", func() { want(draining) }, drain},
			{"a stop", func() { want(v1.Wanted_WANTED_UNSPECIFIED) }, down},
		} {
			if step.do(); a.answer("imap") != step.want {
				t.Errorf("after %s: %+v, want %+v", step.name, a.answer("imap"), step.want)
			}
		}
	})
}

func TestABadPortForBalancersIsRefused(t *testing.T) {
	for _, c := range []struct {
		listen string
		allow  []string
		faults int
	}{
		{":7403", []string{"10.0.0.1", "fd00::/8"}, 0},
		{"10.0.0.11:7403", nil, 1},
		{"10.0.0.11", []string{"lb.example.org", "10.0.0.0/33"}, 3},
		{":0", []string{"10.0.0.0/8"}, 1},
	} {
		f := &checker{Config: Config{Balancer: &filev1.BalancerConfig{Listen: c.listen, Allow: c.allow}}}
		if f.balancer(); len(f.Findings) != c.faults {
			t.Errorf("%+v: %v", c, f.Findings)
		}
	}
}
