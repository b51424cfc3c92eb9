package stalwart

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	"roster/agent/mailserver"
	"roster/agent/mailserver/stalwart/control"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/watch/trusted"
	"roster/internal/diagnosis"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// warnCallers means that the settings lack a balancer, a verifier or this host, or still have a former one.
const warnCallers = "STALWART_CALLERS"

const (
	// compareCallersEvery is the pause between two comparisons, while the callers stay the same.
	compareCallersEvery = time.Minute
	// awaitNoClientsFor is how long an old process may have connections before the operator is asked to replace it.
	// The checks of balancers and verifiers end sooner.
	awaitNoClientsFor = 30 * time.Second
)

var (
	errOldProxies = diagnosis.Errorf("Stalwart reads its trusted balancers only when it starts, and they have changed since; " +
		"fix: run `roster maintenance run`")
	errNotOwned = diagnosis.Errorf("the agent does not run this Stalwart yet; fix: activate its node")
)

// callerState has the last comparison of Stalwart's settings with the callers.
type callerState struct {
	// admission is nil before the first observation of a process.
	admission atomic.Pointer[mailserver.Admission]

	mu sync.Mutex
	// of names the callers and the process that were compared. The result holds until expires.
	of      string
	expires time.Time
	plan    control.CallerPlan
	// fault is the error of the last attempt at a change. The next one waits until again.
	fault    error
	failures int
	again    time.Time
}

// compareCallers reads the settings if the last result is too old. An old list of callers changes nothing.
// It reports whether the result is about the present callers.
func (d *Driver) compareCallers(ctx context.Context, p local.Process) bool {
	state := &d.callers
	callers, current := d.local.Callers()
	of := fmt.Sprint(callers, current, p.ID)
	if of == state.of && time.Now().Before(state.expires) {
		return current
	}
	state.plan.Steps = nil
	if current {
		plan, err := d.control.PlanCallers(ctx, p, callers)
		if err != nil {
			return false // the check reports a lost store or a refused login
		}
		state.plan = plan
	}
	state.of, state.expires = of, time.Now().Add(compareCallersEvery)
	return current
}

func (d *Driver) settingsAreOld() bool {
	return len(d.callers.plan.Steps) > 0 || d.control.NeedsReload.Load()
}

func (d *Driver) hasOldProxies(p local.Process) bool {
	// A time in the future is from a wrong clock. Each new process would be too old for it.
	ago := time.Since(d.callers.plan.ProxiesChanged)
	return ago >= 0 && ago < p.Age()
}

// mayReplaceUnasked reports whether a new process can take the place of p, and no client would notice.
func (d *Driver) mayReplaceUnasked(p local.Process) bool {
	all, err := sockets.Connections(d.local.Spec.Endpoints(nil))
	return err == nil && len(sockets.Remote(all)) == 0 && d.local.WhyNotOverlap(p) == ""
}

// observeCallers says whether the endpoints take the header, and asks for a Set if the settings or the process are old.
func (d *Driver) observeCallers(ctx context.Context, p local.Process, o *daemon.Observation) {
	state := &d.callers
	callers, _ := d.local.Callers()
	o.TakesHeader = control.TakesHeader(p) || p.PID == 0 && len(callers.Balancers) > 0
	if want := d.local.Wanted(); !o.Running || want != nil && !want.Runs() {
		state.admission.Store(nil)
		return
	}
	state.mu.Lock()
	defer state.mu.Unlock()
	isCompared := d.compareCallers(ctx, p)
	isOld := d.hasOldProxies(p)
	replaces := isOld && d.mayReplaceUnasked(p)

	configHolds := d.hasHeaderInConfig() && mailserver.WithoutHeader(d.local.Spec.Dir) != p.ID
	admission := mailserver.Admission{TakesHeader: control.TakesHeader(p) || configHolds}
	if last := state.admission.Load(); last != nil {
		admission.Balancers, admission.Obstacle = last.Balancers, last.Obstacle
	}
	switch {
	case d.settingsAreOld() || replaces:
		o.AddWarning(warnCallers, state.fault)
		o.Unfinished = o.Unfinished || time.Now().After(state.again)
	case isOld && time.Since(state.plan.ProxiesChanged) > awaitNoClientsFor:
		admission.Obstacle = errors.Join(errOldProxies, d.noteWithoutHeader(ctx, p))
	case !isOld && isCompared:
		admission.Balancers, admission.Obstacle = callers.Balancers, nil
	}
	state.admission.Store(&admission)
}

var _ trusted.Admitter = (*Driver)(nil)

// Admission implements trusted.Admitter.
func (d *Driver) Admission(ctx context.Context) mailserver.Admission {
	if last := d.callers.admission.Load(); last != nil {
		return *last
	}
	// A process that starts later trusts them all. For one of the unit, only the operator's config speaks.
	callers, _ := d.local.Callers()
	switch p := d.local.Current(ctx); {
	case p.PID == 0 || d.hasHeaderInConfig() || len(callers.Balancers) == 0:
		return mailserver.Admission{Balancers: callers.Balancers}
	case p.Ours():
		return mailserver.Admission{}
	}
	return mailserver.Admission{Obstacle: errNotOwned}
}

func (d *Driver) hasHeaderInConfig() bool {
	return slices.ContainsFunc(d.local.Spec.Endpoints(nil), func(e *v1.Endpoint) bool { return e.GetProxyProtocol() != 0 })
}

// noteWithoutHeader lets balancers use a process without the header, if it started before Stalwart trusted any.
func (d *Driver) noteWithoutHeader(ctx context.Context, p local.Process) error {
	if control.TakesHeader(p) || mailserver.WithoutHeader(d.local.Spec.Dir) == p.ID {
		return nil
	}
	if predates, _ := control.PredatesTrust(ctx, p, d.local.API(p)); !predates { // the next observation asks again
		return nil
	}
	return mailserver.SaveWithoutHeader(d.local.Spec.Dir, p.ID)
}

// followCallers does what observeCallers has asked for. A failure must not fail the services, since the
// process goes on serving.
func (d *Driver) followCallers(ctx context.Context) {
	state := &d.callers
	state.mu.Lock()
	defer state.mu.Unlock()
	// A new process may not answer yet. Its first observations ask for another Set.
	if d.local.Started.Load() || time.Now().Before(state.again) {
		return
	}
	if state.fault = d.updateCallers(ctx); state.fault == nil {
		state.failures = 0
		return
	}
	state.again = time.Now().Add(pause.Doubled(time.Second, 10*time.Minute, state.failures))
	// Agents that write a setting at the same time make each other fail once.
	if state.failures++; state.failures == 1 {
		state.fault = nil
	}
}

func (d *Driver) updateCallers(ctx context.Context) error {
	p := d.local.Current(ctx)
	if d.settingsAreOld() {
		d.callers.of = "" // another agent may have made the change
		d.compareCallers(ctx, p)
		d.callers.of = ""
		if len(d.callers.plan.Steps) > 0 {
			d.control.NeedsReload.Store(true)
		}
		err := d.callers.plan.Apply(ctx)
		if err == nil && d.control.NeedsReload.Load() {
			err = d.local.API(p).Reload(ctx)
		}
		if err != nil {
			return fmt.Errorf("Stalwart's settings for the balancers, the verifiers and this node are not current: %w", err)
		}
		d.control.NeedsReload.Store(false)
		d.compareCallers(ctx, p)
	}
	if d.hasOldProxies(p) && d.mayReplaceUnasked(p) {
		return d.Replace(ctx)
	}
	return nil
}
