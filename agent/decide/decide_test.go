package decide

import (
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/agent/health/probe"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

const absent, closed, open = daemon.Absent, daemon.Closed, daemon.Open

func claim(name string, port uint32) *v1.ServiceClaim {
	return &v1.ServiceClaim{Name: name, Endpoints: []*v1.Endpoint{{Port: port}}, LocalQueue: name == "smtp"}
}

// has returns a service with one session, unless it is absent. All services share a port.
func has(name string, asked Request, mode daemon.Mode, changes ...func(*Service)) Service {
	s := Service{Name: name, Claim: claim(name, 443), Asked: asked, Is: daemon.Service{Mode: mode, Sessions: new(uint32(min(mode, 1)))}}
	for _, change := range changes {
		change(&s)
	}
	return s
}

// drainsFor gives a service a drain whose delay is over, and whose deadline is some time away.
func drainsFor(left, idle time.Duration) func(*Service) {
	return func(s *Service) { s.Drain = Drain{Closes: now, Ends: now.Add(left), Idle: idle} }
}

// with returns a daemon with an empty queue. It runs unless all its services are absent.
func with(services ...Service) Daemon {
	d := Daemon{Goal: Goal{Known: true, Services: map[string]Request{}}, Now: now, Services: services}
	d.Seen = daemon.Observation{Services: map[string]daemon.Service{}, Queued: new(uint32)}
	for _, s := range services {
		d.Goal.Services[s.Name], d.Seen.Services[s.Name] = s.Asked, s.Is
	}
	d.Seen.Running = Modes(d.Seen).Runs()
	return d
}

func (d Daemon) and(change func(*Daemon)) Daemon { change(&d); return d }

func crashed(queued *uint32, emptied bool) func(*Daemon) {
	return func(d *Daemon) {
		d.Seen.Running, d.Seen.Crashed, d.Seen.Queued, d.Emptied = false, true, queued, emptied
	}
}

// stepCase has a daemon, and the plan for it and for its first service.
type stepCase struct {
	is     Daemon
	action Action
	choice Choice
}

func checkSteps(t *testing.T, cases map[string]stepCase) {
	t.Helper()
	for name, c := range cases {
		plan := Step(c.is)
		got := plan.Choices[c.is.Services[0].Name]
		if got.Why = ""; plan.Action != c.action || got != c.choice {
			t.Errorf("%s: action %d with %+v, want %d with %+v", name, plan.Action, got, c.action, c.choice)
		}
	}
}

func TestAStepBringsAServiceToItsMode(t *testing.T) {
	tried := func(want daemon.Set, wait time.Duration) func(*Daemon) {
		return func(d *Daemon) { d.Last = Attempt{Want: want, Why: "it failed", NotBefore: now.Add(wait)} }
	}
	ignoredStop := func(mode v1.ChangeMode) func(*Daemon) {
		return func(d *Daemon) {
			d.Mode, d.Last = mode, Attempt{Want: daemon.Set{"pop3": absent, "imap": open}, Got: Modes(d.Seen)}
		}
	}
	stoppedIMAP, both := with(has("imap", serve, absent)), with(has("pop3", Request{}, open), has("imap", serve, open))
	checkSteps(t, map[string]stepCase{
		"it serves":               {with(has("imap", serve, open)), Keep, Choice{Mode: open}},
		"a start":                 {stoppedIMAP, Change, Choice{Mode: open}},
		"a stop":                  {with(has("imap", Request{}, open)), Change, Choice{}},
		"a failed start":          {stoppedIMAP.and(tried(daemon.Set{"imap": open}, time.Second)), Wait, Choice{Mode: open}},
		"its pause is over":       {stoppedIMAP.and(tried(daemon.Set{"imap": open}, 0)), Change, Choice{Mode: open}},
		"another set has failed":  {stoppedIMAP.and(tried(daemon.Set{"imap": closed}, time.Second)), Change, Choice{Mode: open}},
		"no observation":          {stoppedIMAP.and(func(d *Daemon) { d.Unseen = true }), Report, Choice{Kept: true}},
		"no set":                  {both.and(func(d *Daemon) { d.Goal.Known = false }), Keep, Choice{Mode: open, Kept: true}},
		"a freeze":                {with(has("imap", frozen, absent)), Keep, Choice{Kept: true}},
		"a driver cannot stop it": {both.and(ignoredStop(v1.ChangeMode_CHANGE_MODE_LIVE)), Keep, Choice{}},
		"the gate lost its rules": {both.and(ignoredStop(v1.ChangeMode_CHANGE_MODE_GATE)), Change, Choice{}},
	})
}

func TestADrainTakesATaskAwayBeforeItsDelayEnds(t *testing.T) {
	early := func(task bool) func(*Service) {
		return func(s *Service) {
			s.Claim.Task, s.Is.Sessions, s.Drain = task, new(uint32), Drain{Closes: now.Add(time.Second), Ends: now.Add(time.Hour)}
		}
	}
	checkSteps(t, map[string]stepCase{
		"a service with clients":    {with(has("imap", leave, open, early(false))), Keep, Choice{Mode: open, Drains: true}},
		"a task":                    {with(has("indexing", leave, open, early(true))), Change, Choice{Mode: closed, Drains: true}},
		"the node still takes mail": {with(has("smtp-outbound", leave, closed, early(true))), Keep, Choice{Mode: closed, Drains: true}},
	})
}

func TestADaemonThatDiesInADrainStartsOnlyForItsQueue(t *testing.T) {
	smtp, delivers := with(has("smtp", leave, absent)), Choice{Mode: closed, Drains: true}
	checkSteps(t, map[string]stepCase{
		"no queue":                     {with(has("imap", leave, absent)).and(crashed(nil, false)), Keep, Choice{}},
		"its driver still has a mode":  {with(has("imap", leave, open, drainsFor(time.Hour, 0))).and(crashed(nil, false)), Change, Choice{}},
		"an empty queue":               {smtp.and(crashed(new(uint32(0)), false)), Keep, Choice{}},
		"a message":                    {smtp.and(crashed(new(uint32(1)), true)), Change, delivers},
		"an unknown queue":             {smtp.and(crashed(nil, false)), Change, delivers},
		"unknown, but emptied earlier": {smtp.and(crashed(nil, true)), Keep, Choice{}},
	})
	for want, s := range map[bool][]daemon.Service{
		true:  {{}, {Mode: closed, Sessions: new(uint32(0))}},
		false: {{Mode: open, Sessions: new(uint32(0))}, {Mode: closed, Sessions: new(uint32(1))}, {Mode: closed}},
	} {
		for _, one := range s {
			seen := daemon.Observation{Services: map[string]daemon.Service{"smtp": one}}
			unknown := Emptied(seen)
			if seen.Queued = new(uint32(0)); Emptied(seen) != want || unknown {
				t.Errorf("%+v: emptied is not %t", one, want)
			}
		}
	}
}

func TestWhichSessionsOfADrainEnd(t *testing.T) {
	const idle, long = time.Minute, time.Hour
	ends := func(e Ending) Choice { return Choice{Mode: closed, Drains: true, Ends: e} }
	goodbye := func(quiet bool) func(*Service) {
		return func(s *Service) { s.Drain.GoodbyeAtStop, s.Drain.AllQuiet = true, quiet }
	}
	delay := func(s *Service) { s.Drain.Closes = now.Add(time.Second) }
	quiet, late := has("jmap", leave, closed, drainsFor(long, idle)), has("jmap", leave, closed, drainsFor(EndWithin, idle))
	checkSteps(t, map[string]stepCase{
		"in the delay":               {with(has("jmap", leave, open, drainsFor(long, idle), delay)), Keep, Choice{Mode: open, Drains: true}},
		"after the delay":            {with(has("jmap", leave, open, drainsFor(long, idle))), Change, ends(None)},
		"without drain_idle":         {with(has("jmap", leave, closed, drainsFor(long, 0))), Keep, ends(None)},
		"with drain_idle":            {with(quiet), Keep, ends(Quiet)},
		"near the deadline":          {with(late), Keep, ends(All)},
		"at the deadline":            {with(has("jmap", leave, closed, drainsFor(0, 0))), Keep, Choice{Mode: closed, Drains: true, Drained: true, Ends: All}},
		"a shared port":              {with(quiet, has("webdav", serve, open)), Keep, ends(None)},
		"a shared port, late":        {with(late, has("webdav", serve, open)), Keep, ends(None)},
		"shared with a longer idle":  {with(quiet, has("webdav", leave, closed, drainsFor(long, 2*idle))), Keep, ends(None)},
		"shared with the same idle":  {with(quiet, has("webdav", leave, closed, drainsFor(long, idle))), Keep, ends(Quiet)},
		"a goodbye, and one is busy": {with(has("imap", leave, closed, drainsFor(long, idle), goodbye(false))), Keep, ends(None)},
		"a goodbye, and all quiet":   {with(has("imap", leave, closed, drainsFor(long, idle), goodbye(true))), Keep, Choice{Mode: closed, Drains: true, Drained: true, Ends: AtStop}},
		"a goodbye, another drains":  {with(has("imap", leave, closed, drainsFor(long, idle), goodbye(true)), quiet), Keep, ends(None)},
	})
}

func TestWhatAProbeMeans(t *testing.T) {
	type verdict struct {
		state v1.ServiceState
		gone  bool
	}
	answered, young, old := Probes{Answered: true, Failures: 1}, Probes{Since: now}, Probes{Since: now.Add(-node.StartDeadline)}
	for name, c := range map[string]struct {
		before Probes
		probe  Probe
		want   verdict
	}{
		"an answer":               {young, Probe{Was: starting}, verdict{serving, false}},
		"a start":                 {young, Probe{Was: starting, Err: probe.ErrRefused}, verdict{starting, false}},
		"a start without an end":  {old, Probe{Was: starting, Err: probe.ErrTimeout}, verdict{failing, true}},
		"one failure":             {Probes{Answered: true}, Probe{Was: serving, Err: probe.ErrRefused}, verdict{}},
		"a hang":                  {answered, Probe{Was: serving, Err: probe.ErrTimeout}, verdict{failing, false}},
		"a wrong answer":          {answered, Probe{Was: failing, Err: probe.ErrAnswer}, verdict{failing, false}},
		"a refused port":          {answered, Probe{Was: serving, Err: probe.ErrRefused}, verdict{failing, true}},
		"a ban":                   {answered, Probe{Was: serving, Err: probe.ErrClosed}, verdict{serving, false}},
		"one closed connection":   {Probes{Answered: true, Greeted: true}, Probe{Was: serving, Err: probe.ErrClosed}, verdict{}},
		"a second one":            {Probes{Answered: true, Greeted: true, Closed: 1}, Probe{Was: serving, Err: probe.ErrClosed}, verdict{serving, false}},
		"it closes at its start":  {young, Probe{Was: starting, Err: probe.ErrClosed}, verdict{starting, false}},
		"a ban of an old process": {young, Probe{Was: starting, Err: probe.ErrClosed, KeepsBans: true}, verdict{serving, false}},
	} {
		d := with(has("imap", serve, open))
		c.probe.Ended = now
		d.Services[0].State = c.probe.Was
		r, _ := d.Probed(d.Services[0], Choice{Mode: open}, c.probe, c.before.After(c.probe), time.Minute)
		if got := (verdict{r.GetState(), r.GetGone()}); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}
