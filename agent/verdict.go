package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/check"
	"roster/agent/internal/decide"
	"roster/agent/internal/mailcert"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// verdictsFile has what the agent last knew about each service.
const verdictsFile = "verdicts"

// warnFlaps is the code of the warning that a service waits, because its check failed again and again.
const warnFlaps = "CHECK_FLAPS"

// warnSlow is the code of the advice that checks pass, but take long.
const warnSlow = "CHECK_SLOW"

// verdict is the part of a service's state that outlives the agent's process. A check stores its
// own failure.
type verdict struct {
	State v1.ServiceState
	PID   int64
	// Down means that its daemon does not run.
	Gone, Down  bool
	Refuses     bool
	Certificate v1.Validity
}

// withHealth returns the report of a probe with the state of the checks. The service is not ready
// while it awaits one.
func withHealth(probed *v1.ServiceReport, is check.State, awaits bool) *v1.ServiceReport {
	r := proto.CloneOf(probed)
	switch {
	case r.GetState() != v1.ServiceState_SERVICE_STATE_SERVING:
	case awaits:
		r.State, r.Detail = v1.ServiceState_SERVICE_STATE_STARTING, decide.Join(r.GetDetail(), "it answers, and waits for its first check")
	case is.Held:
		text := fmt.Sprintf("check: %v; fix: find out why its store or its check keeps failing", is.Err)
		r.CheckFailed, r.Notices = true, append(r.Notices, &v1.Notice{Code: warnFlaps, Text: text})
	case is.Err != nil:
		r.Detail = decide.Join(r.GetDetail(), "check: "+strings.Replace(is.Err.Error(), check.ErrUnhealthy.Error()+": ", "", 1))
		if r.CheckFailed = is.Status == check.Fails; !r.GetCheckFailed() && is.Status != check.Works {
			r.Notices = append(r.Notices, unknownHealth(is.Err))
		}
	case is.SlowerThan > 0:
		text := fmt.Sprintf("checks are slow: several took more than %s lately, so clients wait too; fix: look at the load of the store and of this host", is.SlowerThan)
		r.Notices = append(r.Notices, &v1.Notice{Code: warnSlow, Text: text, Advice: true})
	}
	return r
}

// markLongFailure sets CheckFailedLong in the next report. The agent measures that time itself,
// since there may be no leader meanwhile.
func (s *serviceReport) markLongFailure(next *v1.ServiceReport, now time.Time) {
	if !next.GetCheckFailed() {
		s.checkFailed = time.Time{}
		return
	}
	s.checkFailed = cmp.Or(s.checkFailed, now)
	next.CheckFailedLong = now.Sub(s.checkFailed) >= time.Minute
}

// unknownHealth returns the notice for a check without a result.
func unknownHealth(err error) *v1.Notice {
	n := &v1.Notice{Unknown: v1.Observed_OBSERVED_HEALTH, Text: err.Error()}
	if !strings.Contains(n.GetText(), "fix: ") {
		n.Text += "; fix: run `roster agent check` on the host, and repair the daemon or its `check`"
	}
	if errors.Is(err, check.ErrUnhealthy) && !errors.Is(err, check.ErrLogin) {
		n.Code = reasons.CheckNeverPassed
	}
	return n
}

// recall begins with the verdicts of the last agent process. They decide about clients until the
// first probe. Without one, as after an upgrade, a service that the held set assigns counts as ready.
func (r *reports) recall(was map[string]verdict, held *heldSet, daemons map[string]*daemonState) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.configured() {
		t, _ := held.taskOf(s.claim.GetDaemon())
		v, has := was[s.claim.GetName()]
		if !has && t.Services[s.claim.GetName()].Wanted == v1.Wanted_WANTED_SERVING {
			v.State = v1.ServiceState_SERVICE_STATE_SERVING
		}
		if s.refuses = v.Refuses; v.Refuses {
			s.closed, s.closedAlone = time.Now(), time.Now()
		}
		s.probed, s.daemon = &v1.ServiceReport{State: v.State, Pid: v.PID, Gone: v.Gone}, daemons[s.claim.GetDaemon()]
		s.daemon.down.Store(v.Down)
		if len(mailcert.Ports(s.claim.GetEndpoints())) > 0 {
			s.certificate = v.Certificate
		}
	}
	r.refreshLocked()
}

// keepsProcess reports whether pid may be the process that the last agent process saw. If not, it
// discards the verdict about the service.
func (r *reports) keepsProcess(service string, pid int64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.services[service]
	keeps := s.probed.GetPid() == 0 || s.probed.GetPid() == pid
	if !keeps {
		r.replace(s, &v1.ServiceReport{State: v1.ServiceState_SERVICE_STATE_STOPPED})
	}
	return keeps
}

// keepVerdicts writes the verdicts after each change, until ctx ends.
func (r *reports) keepVerdicts(ctx context.Context, file *stored[verdict]) {
	for running := true; running; {
		updated, all := r.updates(), make(map[string]verdict)
		running = ctx.Err() == nil
		r.mu.Lock()
		for _, s := range r.configured() {
			all[s.claim.GetName()] = verdict{s.judged.GetState(), s.judged.GetPid(), s.judged.GetGone(), s.daemon.down.Load(), s.refuses, s.certificate}
		}
		r.mu.Unlock()
		file.put(all)
		select {
		case <-updated:
		case <-ctx.Done():
		}
	}
}

// confirm stores a member's acknowledgement, and returns the one before.
func (r *reports) confirm(ack *v1.HeartbeatAck) (before *v1.HeartbeatAck) {
	r.mu.Lock()
	defer r.mu.Unlock()
	before, r.ack, r.acked = r.ack, ack, time.Now()
	r.broadcast()
	return before
}

// standings returns the facts that decide about the clients of services.
func (r *reports) standings(services []string) (all []decide.Standing) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, name := range services {
		all = append(all, r.standing(r.services[name]))
	}
	return all
}

func (r *reports) standing(s *serviceReport) decide.Standing {
	return decide.Standing{
		Claim: s.claim, Report: s.judged, Closed: s.closed, ClosedAlone: s.closedAlone,
		FailsInDelay: s.daemon.passedInDelay.Load() && s.daemon.health().Status == check.Fails,
		Refusal:      slice.Find(r.ack.GetRefused(), (*v1.RefusedService).GetService, s.claim.GetName()), Confirmed: r.acked,
	}
}

// admit decides about the new clients of a service. It also returns a copy of the service's state.
func (r *reports) admit(t decide.Task, service string) (decide.Answer, serviceReport) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.services[service]
	answer := r.admitLocked(t, s)
	return answer, *s
}

// admitAtGate is admit for the caller that changes the gate. That takes time, so a service whose gate
// must close does not become ready before the next putRefusal.
func (r *reports) admitAtGate(t decide.Task, service string) (decide.Answer, serviceReport) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.services[service]
	answer := r.admitLocked(t, s)
	if answer.Gate > 0 && !s.refuses {
		s.closing = true
	}
	return answer, *s
}

func (r *reports) admitLocked(t decide.Task, s *serviceReport) decide.Answer {
	now := time.Now()
	answer := decide.Clients(t, r.standing(s), now)
	if decide.CountsAsClosed(t, r.standing(s), now) {
		if s.closed = now; answer.Admission != decide.Refused {
			s.closedAlone = now
		}
	}
	return answer
}

// weight returns the weight of a service in the last acknowledgement, however old that is, or 0.
func (r *reports) weight(service string) uint32 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return min(r.ack.GetWeights()[service], 100)
}
