package decide

import (
	"cmp"
	"errors"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/daemon"
	"roster/agent/health/probe"
	"roster/internal/diagnosis"
	"roster/internal/node"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// QuickProbe and slowProbe bound the pause between probes while a service starts.
	QuickProbe = 50 * time.Millisecond
	slowProbe  = time.Second
	// CountEvery is how often the sessions of a drain are counted.
	CountEvery = time.Second
)

// ErrNotServed is the result of the probe of a service without endpoints that its daemon does not serve.
var ErrNotServed = errors.New("its daemon does not serve it")

// Announce returns the report of a service before a change, or nil if the last one stays.
func (d Daemon) Announce(s Service, all Choices) *v1.ServiceReport {
	restarts := d.ChangeMode() == v1.ChangeMode_CHANGE_MODE_RESTART && d.changesProcess(all)
	switch want, is := all[s.Name].Mode, s.Is.Mode; {
	case want == daemon.Open && (is != daemon.Open || restarts):
		return newReport(starting, Detail(d.Seen))
	case want == daemon.Absent && is != daemon.Absent:
		return cmp.Or(d.unsafeReport(s), &v1.ServiceReport{State: draining, Detail: "it is being stopped"})
	case is == daemon.Absent && s.State == unseen:
		// The agent has just started. Members store a node's reports only when every
		// service has a state.
		return newReport(stopped, Detail(d.Seen))
	}
	return nil
}

// Report returns the report of a service whose state the driver shows, or nil if only a probe can
// tell. It also returns the pause until the next step, which is usual unless something is due sooner.
func (d Daemon) Report(s Service, c Choice, usual time.Duration) (*v1.ServiceReport, time.Duration) {
	if r := d.unsafeReport(s); r != nil {
		return r, usual
	}
	switch is := s.Is.Mode; {
	case c.Mode != is && !c.Kept && d.lastChangeFailed():
		return d.failedChange(s, c), d.Last.NotBefore.Sub(d.Now)
	case c.Standby && is == daemon.Closed:
		return &v1.ServiceReport{State: serving, Standby: true}, usual
	case c.Drained:
		return &v1.ServiceReport{State: drained}, usual
	case c.Drains:
		return &v1.ServiceReport{State: draining}, CountEvery
	case !d.Seen.Running || s.Asked.Blocked.Observe || c.Mode == daemon.Open || is == daemon.Open:
		return nil, 0
	case is == daemon.Absent:
		return newReport(stopped, diagnosis.Plain(c.Why)), usual
	case s.State == drained:
		return newReport(drained, diagnosis.Plain(c.Why)), usual
	}
	return newReport(draining, diagnosis.Plain(c.Why)), usual
}

// unsafeReport returns the report of a service that should serve, and whose daemon is stopped as unsafe, or nil.
func (d Daemon) unsafeReport(s Service) *v1.ServiceReport {
	if !d.stopsAsUnsafe() || s.Asked.Wanted != v1.Wanted_WANTED_SERVING {
		return nil
	}
	return &v1.ServiceReport{State: failing, Gone: true, Detail: "the agent keeps its daemon stopped, because " + d.Unsafe}
}

// lastChangeFailed reports whether the driver returned an error, or the new process has already ended.
func (d Daemon) lastChangeFailed() bool {
	return d.Last.Why != "" || !d.Seen.Running && d.Now.Before(d.Last.NotBefore)
}

func (d Daemon) failedChange(s Service, c Choice) *v1.ServiceReport {
	r := newReport(draining, d.Last.Failure())
	if !c.Drains {
		r.State, r.Gone = failing, s.Is.Mode != daemon.Open
	}
	if d.Now.Before(d.Last.NotBefore) {
		r.RetryTime = timestamppb.New(d.Last.NotBefore)
	}
	return r
}

// Probes is the history of a service's probes.
type Probes struct {
	// Since is when the service began to start. Answered is true if a probe has passed since.
	Since    time.Time
	Answered bool
	// Greeted is like Answered, but does not count a connection that was closed without an answer.
	Greeted bool
	// Failures counts failed probes in a row. The first of them began at FailedAt.
	Failures int
	FailedAt time.Time
	// Closed counts the probes in a row that have passed, although the server has closed the connection.
	Closed int
}

// HadAnswered reports whether a service with a report from an earlier agent process is past its
// start. One without a report is: the agent finds it running, or starts it.
func HadAnswered(r *v1.ServiceReport) bool {
	return !r.GetGone() && r.GetState() != starting && r.GetState() != stopped
}

// Probe is the result of one probe of a service.
type Probe struct {
	Err          error
	Began, Ended time.Time
	// Was is the state before it, also if an earlier agent process reported that.
	Was v1.ServiceState
	// KeepsBans is true if the daemon remembers its bans after a restart.
	KeepsBans bool
	// StartLimit is how long a start may take, if that is longer than node.StartDeadline.
	StartLimit time.Duration
}

// passed reports whether the service answers. A probe that cannot finish, because of a wrong
// setting or a ban, is not a failure. But a new or failed daemon that closes connections has no
// reason to refuse only this host, unless it keeps its bans.
func (p Probe) passed() bool {
	closesForAll := errors.Is(p.Err, probe.ErrClosed) && !p.KeepsBans && (p.Was == starting || p.Was == failing)
	return p.Err == nil || errors.Is(p.Err, probe.ErrUnknown) && !closesForAll
}

// After returns the history after a probe.
func (h Probes) After(p Probe) Probes {
	if p.passed() {
		if errors.Is(p.Err, probe.ErrClosed) {
			return Probes{Since: h.Since, Answered: true, Greeted: h.Greeted, Closed: h.Closed + 1}
		}
		return Probes{Since: h.Since, Answered: true, Greeted: true}
	}
	if h.Failures++; h.Failures == 1 {
		h.FailedAt = p.Began
	}
	return h
}

// MayStillStart reports whether a new daemon has only closed connections so far, and still has time to start.
func (h Probes) MayStillStart(now time.Time) bool {
	return !h.Greeted && now.Sub(h.Since) < node.StartDeadline
}

// Probed returns the report of a service after a probe, or nil if the last one stays. h includes
// that probe. It also returns the pause until the next probe, as Report does.
func (d Daemon) Probed(s Service, c Choice, p Probe, h Probes, usual time.Duration) (*v1.ServiceReport, time.Duration) {
	why := diagnosis.Plain(c.Why)
	if d.Seen.Adoptable && d.Last.Why != "" {
		why = diagnosis.Sprintf("it could not be taken over: %s", d.Last.Failure())
	}
	switch observes := s.Asked.Blocked.Observe; {
	case p.Err == nil && !d.Seen.Running && why.Cause == "" && !observes:
		return &v1.ServiceReport{State: serving, Detail: detailUnmanaged}, usual
	case h.mayBeLimited(s):
		return nil, slowProbe
	case p.passed():
		return newReport(serving, why), usual
	case h.mayBeChance(s, p):
		return nil, QuickProbe // a single failed probe is not reported
	case observes:
		return newReport(stopped, diagnosis.Of(p.Err)), usual
	case d.Seen.Running:
		if s.Start.fails() {
			p.Was = starting // the last report was about an earlier attempt
		}
		return noAnswer(c.Kept, why, p, h)
	case why.Cause == detailNotAdoptable:
		return &v1.ServiceReport{State: stopped}, slowProbe // the next step starts it
	case why.Cause == detailUnmanaged:
		return &v1.ServiceReport{State: stopped}, usual
	}
	return newReport(stopped, why), usual
}

// mayBeChance reports whether a failed probe is the first of a service that served. A new agent does
// not wait for a second timeout, since members store none of its reports meanwhile.
func (h Probes) mayBeChance(s Service, p Probe) bool {
	return p.Was == serving && h.Failures < 2 && (s.State != unseen || !errors.Is(p.Err, probe.ErrTimeout))
}

// mayBeLimited reports whether a server that has greeted closes a connection for the first time. After several
// changes, the agent's own probes can exceed a limit of connections per second.
func (h Probes) mayBeLimited(s Service) bool {
	return s.State == serving && h.Greeted && h.Closed == 1 && h.Failures == 0
}

// noAnswer returns the results of Probed for a service whose daemon runs.
func noAnswer(kept bool, why diagnosis.Text, p Probe, h Probes) (*v1.ServiceReport, time.Duration) {
	r := newReport(failing, diagnosis.Join(why, diagnosis.Of(p.Err)))
	r.Gone = !h.Answered || errors.Is(p.Err, probe.ErrRefused) || errors.Is(p.Err, ErrNotServed)
	switch limit := max(p.StartLimit, node.StartDeadline); {
	case p.Was == serving:
		r.ChangeTime = timestamppb.New(h.FailedAt) // down_after counts from it
	case p.Was == failing || kept || h.Answered:
	case p.Ended.Sub(h.Since) >= limit:
		r.Detail, r.Diagnosis = diagnosis.Sprintf("started, but no answer within %s: %v", limit, p.Err).Fields()
	default:
		return newReport(starting, diagnosis.Of(p.Err)), pause.Doubled(QuickProbe, slowProbe, h.Failures-1)
	}
	return r, slowProbe
}
