package decide

import (
	"testing"
	"time"

	v1 "roster/proto/roster/v1"
)

func TestAKeptQueueWaitsOnlyForDeliveries(t *testing.T) {
	stays := Need{Why: "keep_running"}
	for name, c := range map[string]struct {
		keeps         bool
		deliversSince time.Time
		left          time.Duration
		need          Need
		drained       bool
	}{
		"without the order":            {left: -time.Hour},
		"only deferred mail":           {keeps: true, left: time.Minute, drained: true},
		"a delivery":                   {keeps: true, deliversSince: now.Add(-time.Minute), left: time.Minute},
		"a new delivery at the end":    {keeps: true, deliversSince: now, left: -time.Minute, need: stays},
		"deliveries without an end":    {keeps: true, deliversSince: now.Add(-time.Minute), left: -time.Hour},
		"those of a daemon that stays": {keeps: true, deliversSince: now.Add(-time.Minute), left: -lastDeliveryWithin, need: stays, drained: true},
	} {
		noSessions := func(s *Service) { s.Is.Sessions = new(uint32) }
		d := with(has("smtp", Request{Wanted: v1.Wanted_WANTED_DRAINING}, closed, drainsFor(c.left, 0), noSessions))
		d.Goal.KeepsQueue, d.DeliversSince, d.Seen.Queued = c.keeps, c.deliversSince, new(uint32(3))
		d.Need, d.KeptMail = c.need, d.HasKeptMail()
		if got := Step(d).Choices["smtp"]; got.Drained != c.drained || d.LeavesMail() != c.drained || d.MayStopWithMail() != c.keeps {
			t.Errorf("%s: %+v, leaves mail: %v", name, got, d.LeavesMail())
		}
	}
}

func TestADaemonThatCannotCountWhileStoppedStartsForItsKeptMail(t *testing.T) {
	d := with(has("smtp", Request{}, absent))
	d.Seen.Queued, d.KeptMail, d.Goal.KeepsQueue = nil, true, true
	if Step(d).Choices.Set().Runs() {
		t.Error("it starts during the work")
	}
	d.Goal.KeepsQueue = false
	if !d.HasKeptMail() || !Step(d).Choices.Set().Runs() {
		t.Error("it does not start after the work")
	}
	if d.Seen.Queued = new(uint32); d.HasKeptMail() {
		t.Error("an empty queue has kept mail")
	}
}

func TestAContainerIsNotDrainedDuringADelivery(t *testing.T) {
	for name, c := range map[string]struct {
		driver     string
		deliveries uint32
		drained    bool
	}{
		"a delivery":               {"external", 1, false},
		"none":                     {"external", 0, true},
		"the agent stops Stalwart": {"stalwart", 1, true}, // that stop has its own wait
	} {
		sends := func(s *Service) { s.Claim.Task, s.Claim.Driver, s.Is.Sessions = true, c.driver, &c.deliveries }
		d := with(has("smtp-outbound", Request{Wanted: v1.Wanted_WANTED_DRAINING}, closed, drainsFor(-time.Hour, 0), sends))
		if got := Step(d).Choices["smtp-outbound"]; got.Drained != c.drained {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
