package decide

import (
	"testing"
	"time"

	v1 "roster/proto/roster/v1"
)

func TestOneKeptServiceForbidsTheReplacementOfItsProcess(t *testing.T) {
	serves := Request{Wanted: v1.Wanted_WANTED_SERVING}
	for name, c := range map[string]struct {
		imap      Request
		neverStop []string
		want      bool
	}{
		"serving":    {imap: serves, neverStop: []string{"of-another-daemon"}, want: true},
		"never_stop": {imap: serves, neverStop: []string{"imap"}},
		"draining":   {imap: Request{Wanted: v1.Wanted_WANTED_DRAINING}},
		"observed":   {imap: Request{Wanted: serves.Wanted, Blocked: Restraint{Observe: true}}},
		"frozen":     {imap: Request{Wanted: serves.Wanted, Blocked: Restraint{Why: "works", Restarts: true}}},
	} {
		goal := Goal{Known: true, Services: map[string]Request{"imap": c.imap, "jmap": serves}}
		if got := goal.AllowsReplacement(c.neverStop); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestOnlyARecentAnswerOfAMemberAllowsARepair(t *testing.T) {
	allows := &v1.HeartbeatAck{AllowsRepairs: true}
	for name, c := range map[string]struct {
		ack  *v1.HeartbeatAck
		age  time.Duration
		held bool
	}{
		"allowed":           {ack: allows},
		"allowed long ago":  {ack: allows, age: 2 * ConfirmedFor, held: true},
		"no answer":         {held: true},
		"a released member": {ack: &v1.HeartbeatAck{HasLeader: true}, held: true},
		"held":              {ack: &v1.HeartbeatAck{RepairRefusal: "why"}, held: true},
	} {
		if why := RepairRefusal(c.ack, c.age); (why != "") != c.held {
			t.Errorf("%s: %q", name, why)
		}
	}
}
