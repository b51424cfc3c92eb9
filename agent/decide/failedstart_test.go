package decide

import (
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/internal/diagnosis"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

func TestAStartThatFailsAgainAndAgainHasFailedSinceItsFirstAttempt(t *testing.T) {
	first := time.Unix(1000, 0)
	now, wanted := first, Request{Wanted: v1.Wanted_WANTED_SERVING}
	var f FailedStart
	failAfter := func(took time.Duration, d Daemon) {
		f.Present, now = StartAttempt{Began: now}, now.Add(took)
		d.Now = now
		f = f.After(d, wanted)
	}
	runFor := func(took time.Duration) {
		f = f.After(Daemon{Now: now, Seen: daemon.Observation{Running: true}}, wanted)
		now = now.Add(took)
	}
	exits := Daemon{Seen: daemon.Observation{Detail: "exit status 1"}}
	noStore := Daemon{Last: Attempt{Why: "no store", Fix: "start it"}}
	storeText := noStore.Last.Failure()
	for _, step := range []struct {
		name        string
		do          func()
		found, want v1.ServiceState
		why         diagnosis.Text
	}{
		{"a first start", func() {}, starting, starting, diagnosis.Text{}},
		{"its process ends", func() { failAfter(0, exits) }, failing, failing, diagnosis.Text{}},
		{"the next attempt is announced", func() { now = now.Add(time.Minute) }, starting, failing, Detail(exits.Seen)},
		{"the driver fails after 30 s", func() { failAfter(30*time.Second, noStore) }, starting, failing, storeText},
		{"an attempt lasts a bit longer", func() { runFor(40 * time.Second) }, starting, failing, storeText},
		{"it outlasts the failed ones", func() { runFor(40 * time.Second) }, starting, starting, EarlierFailure(storeText)},
		{"it fails too", func() { failAfter(80*time.Second, exits) }, starting, failing, Detail(exits.Seen)},
		{"the service answers", func() { runFor(time.Second) }, serving, serving, diagnosis.Text{}},
		{"its process ends right after that", func() { exits.Now = now.Add(time.Second); f = f.After(exits, wanted) }, starting, failing, Detail(exits.Seen)},
		{"it answers again", func() { runFor(time.Second) }, serving, serving, diagnosis.Text{}},
		{"a start after a later crash", func() { now = now.Add(provenAfter); exits.Now = now; f = f.After(exits, wanted) }, starting, starting, diagnosis.Text{}},
		{"the service is removed after a failure", func() { failAfter(0, exits); f = f.After(exits, Request{}) }, starting, starting, diagnosis.Text{}},
	} {
		step.do()
		r := &v1.ServiceReport{State: step.found}
		f = f.Amend(r, now)
		if r.GetState() != step.want || diagnosis.Detail(r) != step.why {
			t.Errorf("%s: the report is %v; want %v with %q", step.name, r, step.want, step.why)
		}
		if step.want == failing && !r.GetChangeTime().AsTime().Equal(first) {
			t.Errorf("%s: it has failed since %v, and not since its first attempt", step.name, r.GetChangeTime().AsTime())
		}
		warns := slice.Find(r.GetNotices(), (*v1.Notice).GetCode, WarnStartFailed) != nil
		if startsAgain := step.want == starting && step.why.Cause != ""; warns != startsAgain {
			t.Errorf("%s: the notices are %v", step.name, r.GetNotices())
		}
	}
}
