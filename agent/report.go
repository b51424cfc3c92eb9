package agent

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/check"
	"roster/agent/internal/decide"
	"roster/proto/readable"
	v1 "roster/proto/roster/v1"
)

// maxDetail is how many bytes of a daemon's own text a heartbeat may contain.
const maxDetail = 1000

// maxNotice is how many bytes of a notice members store.
const maxNotice = 512

// statesWithSessions are the states in which it matters that sessions cannot be counted.
var statesWithSessions = []v1.ServiceState{v1.ServiceState_SERVICE_STATE_SERVING, v1.ServiceState_SERVICE_STATE_DRAINING}

// reports has the content of the next heartbeat: a report per service, and the newest set
// that the agent has begun to apply. One lock protects both. So if a set restarts a service,
// no heartbeat combines that set's version with a "serving" report from before the restart.
type reports struct {
	mu       sync.Mutex
	services map[string]*serviceReport
	// host has the parts of the heartbeat that are about the whole host, such as that set's version.
	host *v1.Heartbeat
	// daemons has the newest report on each daemon. A report is never changed, only replaced.
	daemons map[string]*v1.DaemonReport
	// changed has one element if a report changed since the last heartbeat.
	changed chan struct{}
	// updated is closed and replaced after each change that may concern clients or checks.
	updated chan struct{}
	// ack is a member's last acknowledgement. It arrived at acked.
	ack   *v1.HeartbeatAck
	acked time.Time
	// unseen counts configured services without a first report. seen is closed
	// when unseen reaches 0.
	unseen int
	seen   chan struct{}
}

// serviceReport has the newest report of a service. A report is never changed,
// only replaced.
type serviceReport struct {
	// ServiceReport is what members get. probed is what the worker found, or else the last agent
	// process. judged is probed with the health of its daemon.
	*v1.ServiceReport
	probed, judged *v1.ServiceReport
	// claim is nil if a set names the service but the config does not have it.
	claim  *v1.ServiceClaim
	daemon *daemonState
	// seen is true after the worker's first report. refuses is true while clients are kept away.
	seen, refuses bool
	// closing is true from the decision to close its gate until the result is known.
	closing     bool
	certificate v1.Validity
	// answered is when the first probe of its start passed. It is zero once a newer check has ended.
	answered time.Time
	// checkFailed is since when its check fails. It is zero if the check does not.
	checkFailed time.Time
	// closed and closedAlone are those of decide.Standing.
	closed, closedAlone time.Time
	// ready is when the service last became ready. It is zero if it was at its first report.
	ready time.Time
	// stale is the serial of the last task before the daemon's restart. A probe made for
	// that task, or an older one, does not prove that the service answers now.
	stale uint64
}

func newReports(claims []*v1.ServiceClaim) *reports {
	r := &reports{
		services: make(map[string]*serviceReport),
		host:     new(v1.Heartbeat),
		daemons:  make(map[string]*v1.DaemonReport),
		changed:  make(chan struct{}, 1),
		updated:  make(chan struct{}),
		seen:     make(chan struct{}),
		unseen:   len(claims),
	}
	if r.unseen == 0 {
		close(r.seen)
	}
	for _, c := range claims {
		r.services[c.GetName()] = &serviceReport{ServiceReport: &v1.ServiceReport{Service: c.GetName()}, claim: c, probed: new(v1.ServiceReport), daemon: new(daemonState)}
	}
	return r
}

// updates returns a channel that is closed at the next change.
func (r *reports) updates() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.updated
}

func (r *reports) broadcast() {
	close(r.updated)
	r.updated = make(chan struct{})
}

// configured returns the services of the config.
func (r *reports) configured() []*serviceReport {
	return slices.DeleteFunc(slices.Collect(maps.Values(r.services)), func(s *serviceReport) bool { return s.claim == nil })
}

// notify asks for a heartbeat.
func (r *reports) notify() { signal(r.changed) }

// signal puts an element into a channel that has room for one.
func signal(to chan<- struct{}) {
	select {
	case to <- struct{}{}:
	default:
	}
}

// begin records that the agent begins to apply a set. Services that the set
// restarts are reported as starting from now on. serial is the serial of the
// newest task before this set.
func (r *reports) begin(set *v1.AssignmentSet, restarts []string, serial uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.services, func(_ string, s *serviceReport) bool { return s.claim == nil })
	for _, name := range restarts {
		s := r.services[name]
		s.stale = serial
		if s.answers() {
			r.replace(s, &v1.ServiceReport{Service: name, State: v1.ServiceState_SERVICE_STATE_STARTING, Detail: "its daemon restarts"})
		}
	}
	for _, a := range set.GetAssignments() {
		if r.services[a.GetService()] == nil {
			r.services[a.GetService()] = &serviceReport{ServiceReport: &v1.ServiceReport{
				Service:    a.GetService(),
				State:      v1.ServiceState_SERVICE_STATE_FAILING,
				Gone:       true,
				ChangeTime: timestamppb.Now(),
				Detail:     "no daemon in this agent's config serves it: add it there, or take it from the topology",
			}}
		}
	}
	r.host.Epoch, r.host.Generation = set.GetEpoch(), set.GetGeneration()
	r.notify()
}

// putHost changes the parts of the heartbeat that are about the whole host.
func (r *reports) putHost(change func(*v1.Heartbeat)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	was := proto.CloneOf(r.host)
	if change(r.host); !proto.Equal(was, r.host) {
		r.notify()
	}
}

// putDaemon changes the report on a daemon.
func (r *reports) putDaemon(name string, change func(*v1.DaemonReport)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	next := proto.CloneOf(cmp.Or(r.daemons[name], &v1.DaemonReport{Name: name}))
	if change(next); !proto.Equal(next, r.daemons[name]) {
		r.daemons[name] = proto.CloneOf(next)
		r.notify()
	}
}

// state returns the state that the worker last found. It ignores the check.
func (r *reports) state(service string) v1.ServiceState {
	r.mu.Lock()
	defer r.mu.Unlock()
	if s := r.services[service]; s.seen {
		return s.probed.GetState()
	}
	return v1.ServiceState_SERVICE_STATE_UNSPECIFIED
}

// last returns what the worker last found, or else the last agent process.
func (r *reports) last(service string) *v1.ServiceReport {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.services[service].probed
}

// answers reports whether a service of a daemon passes its probe, or drains while it is sick.
func (r *reports) answers(daemon string) bool {
	return r.any(daemon, func(s *serviceReport) bool { return s.answers() || s.drainsSick() })
}

// any reports whether a condition holds for a service of a daemon.
func (r *reports) any(daemon string, holds func(*serviceReport) bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.configured(), func(s *serviceReport) bool { return s.claim.GetDaemon() == daemon && holds(s) })
}

func (s *serviceReport) answers() bool {
	return s.seen && s.probed.GetState() == v1.ServiceState_SERVICE_STATE_SERVING
}

// drainsSick reports whether the service drains, and has refused its clients since before that,
// or still accepts them with a failed check.
func (s *serviceReport) drainsSick() bool {
	sick := s.refuses || s.daemon.lingers.Load() && s.daemon.health().Status == check.Fails
	return sick && s.probed.GetState() == v1.ServiceState_SERVICE_STATE_DRAINING
}

// put replaces the report of a service. t is the task that was current when the
// service was observed.
func (r *reports) put(t task, next *v1.ServiceReport) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.services[next.GetService()]
	if next.GetState() == v1.ServiceState_SERVICE_STATE_SERVING && t.serial <= s.stale {
		next.State, next.Detail = v1.ServiceState_SERVICE_STATE_STARTING, "its daemon restarts"
	}
	if !s.seen {
		s.seen = true
		if r.unseen--; r.unseen == 0 {
			close(r.seen)
		}
		r.broadcast()
	}
	r.replace(s, next)
}

// putSilent reports a service that serves as failing since a time. It reports whether the
// service served.
func (r *reports) putSilent(service string, since time.Time, detail string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.services[service]
	if !s.answers() {
		return false
	}
	next := proto.CloneOf(s.probed)
	next.State, next.ChangeTime, next.Detail = v1.ServiceState_SERVICE_STATE_FAILING, timestamppb.New(since), detail
	r.replace(s, next)
	return true
}

// awaitCheck keeps a service from being ready until a check has ended that begins after now.
func (r *reports) awaitCheck(service string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.services[service].answered = time.Now()
}

// refresh updates all reports after a change of a daemon's health.
func (r *reports) refresh() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.refreshLocked()
}

func (r *reports) refreshLocked() {
	for _, s := range r.configured() {
		r.replace(s, s.probed)
	}
	r.broadcast()
}

// putRefusal records whether the gate refuses the clients of a service, and reports whether
// that has changed.
func (r *reports) putRefusal(service string, refuses bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.services[service]
	changed := s.refuses != refuses
	if changed || s.closing {
		s.refuses, s.closing = refuses, false
		r.replace(s, s.probed)
	}
	if changed {
		r.broadcast()
	}
	return changed
}

// mayRefuse reports whether the gate of the service is closed, or is about to close.
func (s *serviceReport) mayRefuse() bool { return s.refuses || s.closing }

// replace replaces a report, and asks for a heartbeat if members must know of the change.
func (r *reports) replace(s *serviceReport, probed *v1.ServiceReport) {
	health := s.daemon.health()
	if !health.Began.Before(s.answered) {
		s.answered = time.Time{}
	}
	judged := withHealth(probed, health, !s.answered.IsZero())
	judged.Certificate = s.certificate
	s.daemon.closeForUsers(judged)
	judged.Unchecked = isReady(judged) && health.Began.IsZero()
	if s.probed = probed; s.drainsSick() {
		judged.CheckFailed = health.Status == check.Fails
	}
	s.markLongFailure(judged, time.Now())
	if differs(s.judged, judged) {
		r.broadcast()
	}
	if s.judged = judged; isReady(judged) {
		s.closed, s.closedAlone = time.Time{}, time.Time{}
	}
	// Members hear that a service is ready only after its gate has opened.
	if was := s.ServiceReport; s.seen && !(isReady(judged) && s.mayRefuse()) {
		if s.publish(); differs(was, s.ServiceReport) {
			r.notify()
		}
	}
}

// differs reports whether two reports differ in more than their counts and times.
func differs(a, b *v1.ServiceReport) bool {
	return !a.SameState(b) || a.GetDetail() != b.GetDetail() || len(a.GetNotices()) != len(b.GetNotices())
}

// publish replaces the report for members. It updates ChangeTime only if the state has changed.
func (s *serviceReport) publish() {
	next := proto.CloneOf(s.judged)
	next.RefusesClients = s.refuses && next.GetState() != v1.ServiceState_SERVICE_STATE_STARTING
	if !slices.Contains(statesWithSessions, next.GetState()) {
		next.Notices = slices.DeleteFunc(next.Notices, func(n *v1.Notice) bool { return n.GetUnknown() == v1.Observed_OBSERVED_SESSIONS })
	}
	for _, n := range next.GetNotices() {
		n.Text = shortNotice(n.GetText())
		if n.GetUnknown() != v1.Observed_OBSERVED_HEALTH && n.GetHappenTime() == nil {
			next.Detail = decide.Join(next.GetDetail(), n.GetText()) // a cluster with schema 1 stores no notices
		}
	}
	next.Detail = readable.Line(next.GetDetail(), maxDetail)
	if next.ChangeTime = s.GetChangeTime(); next.ChangeTime == nil || s.GetState() != next.GetState() {
		next.ChangeTime = cmp.Or(s.judged.GetChangeTime(), timestamppb.Now())
	}
	if isReady(next) && !isReady(s.ServiceReport) && s.GetState() != v1.ServiceState_SERVICE_STATE_UNSPECIFIED {
		s.ready = time.Now()
	}
	s.ServiceReport = next
}

func isReady(r *v1.ServiceReport) bool {
	return r.GetState() == v1.ServiceState_SERVICE_STATE_SERVING && !r.GetCheckFailed() && !r.GetCertificate().Refused()
}

// shortNotice shortens the cause in a notice, so that members store the fix whole.
func shortNotice(text string) string {
	cause, fix, has := strings.Cut(text, "; fix: ")
	if !has {
		return readable.Line(text, maxNotice)
	}
	fix = "; fix: " + readable.Line(fix, maxNotice*2/3)
	return readable.Line(cause, maxNotice-len(fix)) + fix
}

// heartbeat returns the next heartbeat without its sequence number, and empties the
// channel r.changed.
func (r *reports) heartbeat() *v1.Heartbeat {
	select {
	case <-r.changed:
	default:
	}
	return r.peek()
}

// peek is like heartbeat, but does not empty r.changed.
func (r *reports) peek() *v1.Heartbeat {
	r.mu.Lock()
	defer r.mu.Unlock()
	h := proto.CloneOf(r.host)
	for _, name := range slices.Sorted(maps.Keys(r.services)) {
		h.Reports = append(h.Reports, r.services[name].ServiceReport)
	}
	for _, name := range slices.Sorted(maps.Keys(r.daemons)) {
		h.Daemons = append(h.Daemons, r.daemons[name])
	}
	return h
}
