package decide

import (
	"maps"
	"testing"
	"time"

	"roster/agent/daemon"
)

// found returns a daemon without a goal that runs, and that the driver can take over.
func found(services ...Service) Daemon {
	d := with(services...)
	d.Seen.Running, d.Seen.Adoptable, d.Seen.PID = false, true, 7
	return d
}

func TestOnlyAStartByTheCommandIsBlamedOnIt(t *testing.T) {
	const second = time.Second
	ago := func(d time.Duration) time.Time { return now.Add(-d) }
	run := func(began, ended time.Duration) Run { return Run{Began: ago(began), Ended: ago(ended)} }
	var (
		adoptable = found(has("imap", Request{}, open))
		own       = with(has("imap", Request{}, open)) // as a unit of systemd that the agent has stopped before
		first     = IdleRuns{First: run(9*second, 4*second)}
		later     = IdleRuns{First: run(time.Hour, time.Hour), Later: run(9*second, 4*second), Cleared: true}
		cleared   = IdleRuns{First: first.First, Cleared: true}
		suspected = IdleRuns{First: first.First, Cleared: true, Suspected: true}
		left      = IdleRuns{First: Run{Began: ago(9 * second), Ended: ago(4 * second), LeftProcess: true}, Cleared: true}
		// The run lasted from 9 s to 4 s ago.
		before, early, late, after = ago(10 * second), ago(8 * second), ago(5 * second), ago(second)
	)
	type verdict struct{ blamed, stray, suspected bool }
	blamed, innocent := verdict{blamed: true, stray: true}, verdict{}
	for name, c := range map[string]struct {
		was   IdleRuns
		is    Daemon
		start Start
		want  verdict
	}{
		"with the check's environment":         {later, adoptable, Start{after, FromCheck}, blamed},
		"with that of an earlier check":        {IdleRuns{}, adoptable, Start{before, FromCheck}, verdict{stray: true}},
		"without a run":                        {IdleRuns{}, adoptable, Start{Time: after}, innocent},
		"before the first run":                 {first, adoptable, Start{Time: before}, innocent},
		"in the first run":                     {cleared, own, Start{Time: late}, blamed},
		"soon after it":                        {first, adoptable, Start{Time: after}, blamed},
		"soon after it, during a boot":         {first, adoptable, Start{after, FromBoot}, verdict{suspected: true}},
		"in the first run, during a boot":      {first, adoptable, Start{late, FromBoot}, blamed},
		"with its environment, under control":  {first, own, Start{after, FromCheck}, blamed},
		"long after it":                        {IdleRuns{First: run(time.Minute, time.Minute)}, adoptable, Start{Time: after}, innocent},
		"soon after it, with a process left":   {left, own, Start{Time: after}, blamed},
		"soon after it, harmless before":       {cleared, adoptable, Start{Time: after}, verdict{suspected: true}},
		"soon after it, under control":         {first, own, Start{Time: after}, verdict{suspected: true}},
		"soon after it, for the second time":   {suspected, own, Start{Time: after}, verdict{true, true, true}},
		"early in a later run":                 {later, adoptable, Start{Time: early}, blamed},
		"late in a later run":                  {later, adoptable, Start{Time: late}, innocent},
		"after a later run":                    {later, adoptable, Start{Time: after}, innocent},
		"from a shell, early in the first run": {first, adoptable, Start{early, FromShell}, blamed},
		"from a shell, late in the first run":  {first, adoptable, Start{late, FromShell}, innocent},
		"from a shell, after the first run":    {first, adoptable, Start{after, FromShell}, innocent},
		"from a shell, in a later run":         {later, adoptable, Start{early, FromShell}, innocent},
		"at some time around a later run":      {IdleRuns{First: later.First, Later: later.Later, stoppedAt: before}, adoptable, Start{}, blamed},
		"at some time after a later run":       {IdleRuns{First: later.First, Later: later.Later, stoppedAt: after}, adoptable, Start{}, innocent},
		"at some time without an agent":        {IdleRuns{First: later.First}, adoptable, Start{}, innocent},
		"by Roster":                            {first, own.and(func(d *Daemon) { d.Last.Want = daemon.Set{daemon.Idle: closed} }), Start{Time: early}, innocent},
		"in a container that Roster would like to run": {first, own.and(func(d *Daemon) {
			d.Last.Want, d.Need.CannotStop = daemon.Set{daemon.Idle: closed}, true
		}), Start{Time: early}, blamed},
		"while the set wants it": {first, found(has("imap", serve, open)), Start{early, FromCheck}, verdict{blamed: true}},
		"unobserved":             {first, own.and(func(d *Daemon) { d.Unseen = true }), Start{Time: early}, innocent},
	} {
		is := c.was.After(c.is, func() Start { return c.start })
		if got := (verdict{is.StartsDaemon, is.Stray, is.Suspected}); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestAStrayIsStoppedOnlyIfTheAgentMayStopIt(t *testing.T) {
	stray := func(d *Daemon) { d.Stray = true }
	kept := func(d *Daemon) {
		d.Stray, d.Seen.Running, d.Goal.NodeDrains, d.Need = true, true, true, Need{Why: "it has `keep_running`", Sure: true}
	}
	neverStop := func(s *Service) { s.Claim.NeverStop = true }
	frozen, observed := Request{Blocked: Restraint{Why: "frozen", Restarts: true}}, Request{Blocked: Restraint{Observe: true}}
	leftAlone := Choice{Mode: open, Kept: true}
	checkSteps(t, map[string]stepCase{
		"the operator's process":    {found(has("imap", Request{}, open)), Keep, leftAlone},
		"it is stopped":             {with(has("imap", Request{}, open)).and(stray), Change, Choice{}},
		"an observer":               {found(has("imap", observed, open)).and(stray), Keep, leftAlone},
		"a freeze":                  {found(has("imap", frozen, open)).and(stray), Keep, leftAlone},
		"never_stop":                {found(has("imap", Request{}, open), has("pop3", Request{}, open, neverStop)).and(stray), Keep, leftAlone},
		"it delivers its queue":     {with(has("smtp", Request{}, open)).and(stray).and(func(d *Daemon) { *d.Seen.Queued = 1 }), Change, Choice{Mode: closed, Drains: true}},
		"the operator has it off":   {with(has("imap", Request{}, absent)).and(kept), Change, Choice{}},
		"its driver cannot stop it": {with(has("imap", Request{}, absent)).and(kept).and(func(d *Daemon) { d.Need.CannotStop = true }), Keep, Choice{}},
	})
	for _, mode := range []daemon.Mode{open, absent} {
		plan := Step(found(has("imap", Request{}, mode)).and(stray))
		if plan.Action != Change || !maps.Equal(plan.Choices.Set(), daemon.Set{daemon.Idle: open}) {
			t.Errorf("it is not taken over first: %+v", plan)
		}
	}
}
