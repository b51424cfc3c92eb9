package monitor

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/balancer"
	"roster/agent/decide"
	"roster/agent/health/check"
	"roster/integration/rig/frozen"
	"roster/internal/health"
	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
)

func TestTheSavedHealthOfEachReleaseIsReadWhole(t *testing.T) {
	sinceSchema3 := frozen.Schemas(t, "../../..")[2:]
	frozen.ReadsWhole[map[string]Saved](t, sinceSchema3, "/var/lib/roster/agent/verdicts")
}

var servesIMAP = &v1.AssignmentSet{Assignments: []*v1.Assignment{{Service: "imap", Wanted: v1.Wanted_WANTED_SERVING}}}

// newWithNeed returns a monitor with a service whose daemon needs the daemon auth.
func newWithNeed() (*Monitor, *Service) {
	m := New([]*v1.ServiceClaim{{Name: "imap", Daemon: "mail"}, {Name: "sasl", Daemon: "auth"}})
	m.Daemon("mail").Needs(m.Daemon("auth"))
	return m, m.Service("imap")
}

func answers() *v1.ServiceReport { return &v1.ServiceReport{Service: "imap", State: serving} }

func TestBalancersHearOfStartsFailuresAndDrains(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, imap := newWithNeed()
		var goal decide.Goal
		want := func(w v1.Wanted) {
			goal = decide.Goal{Known: true, Services: map[string]decide.Request{"imap": {Wanted: w}}}
		}
		recall := func() { m.Recall(nil, servesIMAP) }
		probe := func(state v1.ServiceState) { imap.PutProbe(1, &v1.ServiceReport{Service: "imap", State: state}) }
		var greeted func()
		await := func() { greeted = m.AwaitGreeting(&v1.Endpoint{Service: "imap"}) }
		ready := func(weight uint32) balancer.Answer { return balancer.Answer{State: balancer.Ready, Weight: weight} }
		lowered := func(led bool) *v1.HeartbeatAck {
			return &v1.HeartbeatAck{HasLeader: led, Weights: map[string]uint32{"imap": 15}, NormalWeights: map[string]uint32{"imap": 40}}
		}
		down, drain := balancer.Answer{State: balancer.Down}, balancer.Answer{State: balancer.Drain}
		for _, step := range []struct {
			name string
			do   func()
			want balancer.Answer
		}{
			{"no set", func() {}, down},
			{"the stored set, before a probe", func() { want(v1.Wanted_WANTED_SERVING); recall() }, ready(100)},
			{"the first probe of a running daemon", func() { probe(serving) }, ready(100)},
			{"a start", func() { probe(starting) }, down},
			{"its probe", func() { probe(serving) }, ready(10)},
			{"half of the time", func() { time.Sleep(fullWeightAfter / 2) }, ready(50)},
			{"a low weight meanwhile", func() { m.Hear(lowered(true)) }, ready(15)},
			{"a weight", func() { m.Hear(&v1.HeartbeatAck{Weights: map[string]uint32{"imap": 40}}); time.Sleep(time.Hour) }, ready(40)},
			{"a temporary one", func() { m.Hear(lowered(true)); time.Sleep(loweredFor - time.Second) }, ready(15)},
			{"a member without a leader", func() { m.Hear(lowered(false)); time.Sleep(time.Second) }, ready(40)},
			{"a greeting in time", func() { await(); time.Sleep(usualGreeting / 2); greeted(); time.Sleep(time.Minute) }, ready(40)},
			{"a late greeting", func() { await(); time.Sleep(2 * usualGreeting) }, ready(1)},
			{"its arrival", func() { greeted() }, ready(40)},
			{"a failed check", func() { m.Daemon("auth").PutDown(true) }, ready(1)},
			{"a confirmation", func() { m.Hear(&v1.HeartbeatAck{Refused: []*v1.RefusedService{{Service: "imap"}}}) }, drain},
			{"no member", func() { time.Sleep(decide.ConfirmedFor) }, ready(1)},
			{"peers without room", func() { m.Hear(&v1.HeartbeatAck{Needed: []string{"imap"}}) }, ready(100)},
			{"a drain", func() { want(v1.Wanted_WANTED_DRAINING) }, drain},
			{"a stop", func() { want(v1.Wanted_WANTED_UNSPECIFIED) }, down},
		} {
			if step.do(); imap.AnswerBalancer(goal) != step.want {
				t.Errorf("after %s: %+v, want %+v", step.name, imap.AnswerBalancer(goal), step.want)
			}
		}
	})
}

func TestAProbeFromBeforeARestartIsIgnored(t *testing.T) {
	m, imap := newWithNeed()
	imap.PutProbe(4, answers())
	m.Begin(servesIMAP, []string{"imap", "sasl"}, 4)
	if imap.PutProbe(4, answers()); imap.State() != starting {
		t.Fatal("a probe from before the restart made it serve")
	}
	if imap.PutProbe(5, answers()); imap.State() != serving {
		t.Fatal("a probe from after the restart did not make it serve")
	}
}

func TestAServiceThatNoDaemonServesIsGone(t *testing.T) {
	m := New(nil)
	if m.Begin(servesIMAP, nil, 0); !m.Heartbeat().GetReports()[0].GetGone() {
		t.Error(m.Heartbeat())
	}
}

func TestAFailedCheckIsLongAfterAMinuteWithoutABreak(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, imap := newWithNeed()
		began := time.Now()
		for _, step := range []struct {
			second      int
			fails, long bool
		}{{0, true, false}, {59, true, false}, {60, true, true}, {61, false, false}, {62, true, false}, {122, true, true}} {
			time.Sleep(time.Until(began.Add(time.Duration(step.second) * time.Second)))
			m.Daemon("auth").PutDown(step.fails)
			if imap.PutProbe(1, answers()); imap.announced.GetCheckFailedLong() != step.long {
				t.Errorf("after %d s: %v", step.second, imap.announced)
			}
		}
	})
}

func TestAGatedSpareIsCheckedWithoutAHeartbeatForEachCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := New([]*v1.ServiceClaim{{Name: "imap", Daemon: "mail"}})
		d := m.Daemon("mail")
		c, err := check.New(check.Config{Func: func(context.Context) error { return fmt.Errorf("%w at %s", check.ErrUnhealthy, time.Now()) }}, nil)
		if err != nil {
			t.Fatal(err)
		}
		d.AddCheck(CheckConfig{Check: c, Fingerprint: "a", Gated: true})
		m.Recall(nil, nil)
		go d.RunChecks(t.Context())
		m.Service("imap").PutProbe(1, &v1.ServiceReport{Service: "imap", State: stopped})
		d.PutActivity(Activity{Runs: true, Spare: true})
		for _, want := range []v1.SignalValue{health.NotApplicable, health.False} {
			time.Sleep(startsWithin - time.Second)
			if r := m.Heartbeat().GetReports()[0]; health.Reported(r, health.Works).GetValue() != want || len(r.GetNotices()) > 0 {
				t.Fatalf("%v, want %s", r, want)
			}
		}
		<-m.Due()
		before := m.Heartbeat()
		if time.Sleep(5 * check.DefaultInterval); len(m.Due()) > 0 || !proto.Equal(before, m.Heartbeat()) {
			t.Errorf("%v has become %v", before, m.Heartbeat())
		}
	})
}

func TestAPartThatHasNeverPassedOnlyWarnsOnceClientsHaveWorked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := New([]*v1.ServiceClaim{{Name: "imap", Daemon: "mail"}})
		imap := m.Service("imap")
		var served atomic.Pointer[time.Time]
		served.Store(new(time.Now().Add(-time.Second)))
		fails, err := check.New(check.Config{Func: func(context.Context) error { return check.ErrUnhealthy }, Interval: time.Second}, nil)
		if err != nil {
			t.Fatal(err)
		}
		m.Daemon("mail").AddCheck(CheckConfig{
			Check: fails, Fingerprint: "new", Part: checkpart.Part{Name: checkpart.UserLookup},
			Excuses: func(_ context.Context, since time.Time) bool { return served.Load().After(since) },
		})
		m.Recall(nil, servesIMAP)
		imap.PutProbe(1, answers())
		go m.Daemon("mail").RunChecks(t.Context())
		gradeLater := func() health.Grade {
			time.Sleep(time.Minute)
			m.mu.Lock()
			defer m.mu.Unlock()
			return health.OfReport(imap.report).Grade
		}
		if got := gradeLater(); got != health.Unknown {
			t.Errorf("with a client from before the failure: %v", got)
		}
		served.Store(new(time.Now()))
		if got := gradeLater(); got != health.Good {
			t.Errorf("with a later client: %v", got)
		}
	})
}

func TestADaemonThatRanBeforeItsFirstAgentHasNoSlowStart(t *testing.T) {
	for runs, want := range map[bool]uint32{true: 100, false: 10} {
		m, imap := newWithNeed()
		m.Recall(nil, nil)
		m.Daemon("mail").PutActivity(Activity{Runs: runs})
		imap.PutProbe(1, &v1.ServiceReport{Service: "imap", State: starting})
		imap.PutProbe(1, answers())
		if got := imap.weight(); got != want {
			t.Errorf("it ran: %t; its weight is %d", runs, got)
		}
	}
}

func TestAServiceWhoseClientsMustStayHasItsFullWeightAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, want := range map[string]uint32{"jmap": 10, "exchange": 100} {
			m := New([]*v1.ServiceClaim{{Name: name, Daemon: "mail"}})
			goal := decide.Goal{Known: true, Services: map[string]decide.Request{name: {Wanted: v1.Wanted_WANTED_SERVING}}}
			for _, state := range []v1.ServiceState{starting, serving} {
				m.Service(name).PutProbe(1, &v1.ServiceReport{Service: name, State: state})
			}
			if got := m.Service(name).AnswerBalancer(goal); got.Weight != want {
				t.Errorf("%s has the answer %v after its start, want the weight %d", name, got, want)
			}
		}
	})
}
