package decide

import (
	"slices"
	"testing"
	"time"

	v1 "roster/proto/roster/v1"
)

// follow takes a turn each second, and returns how many sessions end in each. end gets due and limit.
func follow(r Round, order *v1.SessionOrder, open int, end func(second, due, limit int) int) (ended []int, sum int) {
	for second := range 30 {
		var due, limit, count int
		if r, due, limit = r.Next(order, open-sum, time.Unix(int64(1000+second), 0)); due > 0 {
			count = end(second, due, limit)
		}
		r.Ended += count
		ended, sum = append(ended, count), sum+count
	}
	return ended, sum
}

func TestARoundIsSpreadAndKeepsItsLimits(t *testing.T) {
	all := func(_, due, _ int) int { return due }
	order := &v1.SessionOrder{Round: 1, Most: 30, Keep: 100}
	for name, c := range map[string]struct {
		round           Round
		open            int
		end             func(second, due, limit int) int
		sum, mostAtOnce int
	}{
		"all are quiet":            {Round{}, 200, all, 30, 2},
		"the figure was too high":  {Round{}, 105, all, 5, 2},
		"an earlier agent had it":  {Missed(order), 200, all, 0, 0},
		"they become quiet late":   {Round{}, 200, func(second, due, _ int) int { return due * min(1, second/10) }, 10, 2},
		"each user has 7 sessions": {Round{}, 200, func(_, _, limit int) int { return 7 * min(1, limit/7) }, 28, 7},
	} {
		ended, sum := follow(c.round, order, c.open, c.end)
		if sum != c.sum || slices.Max(ended) != c.mostAtOnce {
			t.Errorf("%s: %v", name, ended)
		}
	}
}

func TestAnOrderNeedsAMemberAndYieldsToTheHost(t *testing.T) {
	now := time.Unix(1000, 0)
	type facts struct {
		asked Request
		is    Standing
		ack   *v1.HeartbeatAck
		age   time.Duration
	}
	for name, change := range map[string]func(*facts){
		"":            func(*facts) {},
		"old order":   func(f *facts) { f.age = ConfirmedFor },
		"no leader":   func(f *facts) { f.ack.HasLeader = false },
		"a freeze":    func(f *facts) { f.asked.Blocked = Restraint{Why: "test", Restarts: true} },
		"it observes": func(f *facts) { f.asked.Blocked.Observe = true },
		"never_stop":  func(f *facts) { f.is.Claim.NeverStop = true },
		"it drains":   func(f *facts) { f.asked.Wanted = v1.Wanted_WANTED_DRAINING },
		"it fails":    func(f *facts) { f.is.Report.State = failing },
	} {
		f := facts{
			asked: Request{Wanted: v1.Wanted_WANTED_SERVING}, ack: &v1.HeartbeatAck{HasLeader: true},
			is: Standing{Claim: &v1.ServiceClaim{Name: "imap"}, Report: &v1.ServiceReport{State: serving}},
		}
		change(&f)
		goal := Goal{Known: true, Services: map[string]Request{"imap": f.asked}}
		if may := MayEndSurplus(goal, f.is, f.ack, now.Add(-f.age), now); may != (name == "") {
			t.Errorf("%q: %v", name, may)
		}
	}
}

func TestSessionsAtASharedPortStay(t *testing.T) {
	at := func(port uint32, state v1.ServiceState) Standing {
		return Standing{Claim: &v1.ServiceClaim{Endpoints: []*v1.Endpoint{{Port: port}}}, Report: &v1.ServiceReport{State: state}}
	}
	jmap := at(443, serving)
	if !SharesPort(jmap, []Standing{jmap, at(443, serving)}) || SharesPort(jmap, []Standing{jmap, at(443, stopped), at(143, serving)}) {
		t.Error("only a service that runs at the same port counts")
	}
}
