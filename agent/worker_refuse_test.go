package agent

import (
	"testing"
	"time"

	"roster/agent/check"
	v1 "roster/proto/roster/v1"
)

func TestOnlyAConfirmedFailureRefusesClients(t *testing.T) {
	frozen := func(noRestart bool) changeLimits {
		return changeLimits{freezes: []freeze{{FrozenServices: &v1.FrozenServices{Services: []string{"imap"}, NoRestart: noRestart}}}}
	}
	for name, c := range map[string]struct {
		limits             changeLimits
		host               string
		check              check.Status
		age                time.Duration
		neverStop, refuses bool
	}{
		"a failed check":            {check: check.Fails, refuses: true},
		"a freeze":                  {check: check.Fails, limits: frozen(false), refuses: true},
		"a freeze without restarts": {check: check.Fails, limits: frozen(true)},
		"the freeze file":           {check: check.Fails, host: "repairs"},
		"observing":                 {check: check.Fails, limits: changeLimits{observe: true}},
		"never_stop":                {check: check.Fails, neverStop: true},
		"an old confirmation":       {check: check.Fails, age: confirmedFor},
		"a check that never passed": {check: check.Misconfigured},
	} {
		claims := []*v1.ServiceClaim{{Name: "imap", Daemon: "mail", NeverStop: c.neverStop}}
		a := &Agent{held: newHeldSet(claims, false), reports: newReports(claims)}
		a.held.replace(&v1.AssignmentSet{Assignments: []*v1.Assignment{{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING}}}, c.limits)
		a.held.updateFreezes(c.host, time.Time{}.Add(-time.Hour))
		now, _ := a.held.taskOf("mail")
		a.reports.put(now, &v1.ServiceReport{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING})
		a.reports.putCheck("imap", check.State{Status: c.check, Err: check.ErrUnhealthy})
		r := refusal{w: &worker{a: a, name: "mail"}, last: confirmation{
			&v1.HeartbeatAck{Refused: []*v1.RefusedService{{Service: "imap"}}}, time.Now().Add(confirmedFor - c.age),
		}}
		if got := r.asked(&service{name: "imap", claim: claims[0]}) != nil; got != c.refuses {
			t.Errorf("with %s: refuses is %v", name, got)
		}
	}
}
