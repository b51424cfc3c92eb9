package proxyheader

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/config"
	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/mailserver"
	"roster/internal/diagnosis"
	"roster/internal/slice"
	"roster/proto/pause"
	filev1 "roster/proto/roster/file/v1"
)

const (
	// lookEvery is the pause between two looks at the balancers. A look costs nothing while they stay the same.
	lookEvery = 2 * time.Second
	// retryAfter is the pause after a change that was not safe, and failedPause that after one that has failed.
	retryAfter, failedPause = 6 * time.Second, time.Minute
	// stepsWithin limits the steps of one daemon. The end of the agent does not interrupt them.
	stepsWithin = time.Minute
)

// Agent is what a Keeper needs of its agent.
type Agent struct {
	Config      config.Config
	Callers     func() (_ daemon.Callers, current bool)
	GoalOf      func(daemon string) (decide.Goal, context.Context)
	LacksRights bool
	Log         *slog.Logger
}

// Keeper gives the daemons their ports with the header once a host has joined as a balancer, and keeps their lists
// of balancers current. For the balancers of the config alone, it opens no port: the operator confirms that.
type Keeper struct {
	agent   Agent
	daemons []*keptDaemon
}

type keptDaemon struct {
	target
	// index is that of its entry in the config.
	index int
	// settled is true if the daemon needed no change for the balancers in settledFor.
	settled    bool
	settledFor []netip.Addr
	// notBefore is the time of the next attempt at a change. failure is the result of the last one.
	notBefore time.Time
	failure   error

	mu        sync.Mutex
	admission mailserver.Admission
}

// NewKeeper returns a keeper. It starts nothing.
func NewKeeper(a Agent) *Keeper {
	k := &Keeper{agent: a}
	if a.Config.File == nil {
		return k
	}
	for i, d := range a.Config.Daemons {
		if t, needsPorts := targetOf(d); needsPorts {
			k.daemons = append(k.daemons, &keptDaemon{target: t, index: i})
		}
	}
	return k
}

// Admission implements watch.Host.Admission.
func (k *Keeper) Admission(name string) (_ mailserver.Admission, isKept bool) {
	d := slice.Find(k.daemons, func(d *keptDaemon) string { return d.spec.Name }, name)
	if d == nil {
		return mailserver.Admission{}, false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.admission, true
}

// Run works until ctx ends.
func (k *Keeper) Run(ctx context.Context) {
	for ; len(k.daemons) > 0 && ctx.Err() == nil; pause.For(ctx, lookEvery) {
		file := k.agent.Config.File
		next := proto.CloneOf(file.Content)
		for _, d := range k.daemons {
			k.keep(ctx, d, next.GetDaemons()[d.index])
		}
		if proto.Equal(next, file.Content) {
			continue
		}
		err := k.claim(next)
		if err == nil {
			k.agent.Log.Info("added the ports with the PROXY header to the config", "file", file.Path)
		}
		for _, d := range k.daemons { // after a success, a new agent takes over before that time
			d.notBefore, d.failure = time.Now().Add(failedPause), err
		}
	}
}

// keep looks at one daemon, and changes it if that is needed and safe. It adds new endpoints to written.
func (k *Keeper) keep(ctx context.Context, d *keptDaemon, written *filev1.DaemonConfig) {
	callers, current := k.agent.Callers()
	joined := callers.Balancers
	wanted := singleAddresses(config.Balancers(k.agent.Config.Balancer, joined))
	if len(joined) == 0 && !d.takesHeader() {
		d.publish(nil, nil)
		return
	}
	if d.settled && slices.Equal(joined, d.settledFor) {
		return
	}
	state, err := d.state(ctx)
	has := progress{state: state, lacksPorts: len(d.unclaimed()) > 0}
	d.settled, d.settledFor = err == nil && !has.needsChange(joined, wanted), joined
	goal, _ := k.agent.GoalOf(d.spec.Name)
	restraint := restraintOf(goal, k.agent.LacksRights)
	switch {
	case err != nil:
	case d.settled, !current, !goal.Known: // an old list could take the trust from a new balancer
		d.failure = nil
	case restraint != nil:
		err = restraint
	case time.Now().Before(d.notBefore):
		err = d.failure
	default:
		d.publish(has.admitted(joined), d.failure)
		d.failure = k.change(ctx, d, state, wanted, written)
		err = d.failure
	}
	d.publish(has.admitted(joined), err)
}

func (d *keptDaemon) publish(admitted []netip.Addr, obstacle error) {
	if obstacle != nil {
		cause, _, _ := strings.Cut(obstacle.Error(), "\n  fix:") // the command names that fix
		obstacle = diagnosis.Errorf("the agent does not update the balancers of the PROXY header: %s; fix: run `roster agent proxy-header` on this node", cause)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.admission = mailserver.Admission{Balancers: admitted, Obstacle: obstacle, TakesHeader: d.takesHeader()}
}

// change makes all checks before its first step.
func (k *Keeper) change(ctx context.Context, d *keptDaemon, state mailserver.HeaderState, wanted []netip.Addr, written *filev1.DaemonConfig) error {
	d.notBefore = time.Now().Add(retryAfter)
	c, err := d.plan(ctx, state, wanted)
	if err == nil && len(d.unclaimed()) > 0 {
		err = errors.Join(k.checkLoaded(), addEndpoints(proto.CloneOf(written), d.unclaimed(), c.version))
	}
	if err == nil && c.reloads {
		err = d.opener.CheckReload(ctx)
	}
	if err != nil {
		return err
	}
	// The checks have taken time, and a freeze may have begun.
	if goal, _ := k.agent.GoalOf(d.spec.Name); ctx.Err() != nil || restraintOf(goal, false) != nil {
		return nil //nolint:nilerr // the next look finds the cause
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stepsWithin)
	defer cancel()
	for _, step := range c.steps {
		k.agent.Log.Info("setting up the PROXY header", "daemon", d.spec.Name, "balancers", wanted, "step", step.Text)
		if err := step.Do(ctx); err != nil {
			k.agent.Log.Error("cannot set up the PROXY header", "daemon", d.spec.Name, "error", err)
			d.notBefore = time.Now().Add(failedPause)
			return err
		}
	}
	return addEndpoints(written, d.unclaimed(), c.version)
}

// checkLoaded returns an error if the agent's file has an edit that the agent has not read.
func (k *Keeper) checkLoaded() error {
	loaded := k.agent.Config.File
	now, err := config.ReadFile(loaded.Path)
	if err != nil || !proto.Equal(now.Content, loaded.Content) {
		return errors.New(loaded.Path + " has changed since the agent has read it")
	}
	return nil
}

// claim writes the agent's file with the new endpoints, and makes the agent read it.
func (k *Keeper) claim(next *filev1.AgentConfig) error {
	file, err := config.ReadFile(k.agent.Config.File.Path) // it may have new comments
	if err := errors.Join(err, k.checkLoaded()); err != nil {
		return err
	}
	if err := file.Replace(next); err != nil {
		return err
	}
	return reloadAgent(k.agent.Config.Dir)
}
