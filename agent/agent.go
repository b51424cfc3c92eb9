// Package agent is the part of Roster that runs on a mail host. It keeps a
// session with one cluster member, stores the node's newest assignment set on
// disk, and starts, drains and stops daemons to match it. It owns the data
// folder and the drivers. It must not know how members decide, and never
// imports server or fsm.
//
// Begin reading at Agent.Run. It starts all goroutines and waits for them. They share
// heldSet, the monitor and membership, each with its own lock. The files form five groups:
//
//   - config*.go read and validate the config, and derive the node's claims from it.
//   - session*.go connect to a member, receive sets and send heartbeats.
//   - set*.go accept a set, store it and derive a task for each daemon. Only
//     set_version.go knows how epochs and generations are ordered.
//   - worker*.go bring one daemon to the state that its task asks for. Each step
//     observes, lets package decide choose, and acts. probe*.go probe one service.
//   - figures*.go measure the load of each daemon, for the heartbeats.
package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/credentials"

	"roster/agent/daemon"
	"roster/agent/daemon/gate"
	"roster/agent/internal/jsonfile"
	"roster/agent/internal/monitor"
	"roster/client"
	"roster/internal/filelock"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// firstProbeWait limits how long the first session waits for the first probes. A
// restarted agent should report running services as serving in its first
// heartbeat.
const firstProbeWait = 3 * time.Second

// Agent applies the assignment set of one node.
type Agent struct {
	cfg         Config
	log         *slog.Logger
	credentials credentials.TransportCredentials

	// instance is the random id of the data folder.
	instance string
	// process is a random id of this process. A copied data folder has the same instance
	// id, but never the same process id.
	process string
	// observer is true if this process may observe daemons, but not change them.
	observer      bool
	modes         map[string]changeMode // by daemon
	claims        *v1.NodeClaims
	claimsChanged chan struct{} // has one element if the claims may differ from those of the session

	// servingInterval is the pause between probes of a service that answers.
	servingInterval time.Duration
	held            *heldSet
	monitor         *monitor.Monitor
	daemons         map[string]*daemonState // by name
	meters          map[string]*meter       // by service
	inbox           inbox
	freezing        sync.Mutex
	membership      *membership
	started         chan struct{}
	workers         []*worker

	// renewal renews the certificate. It is nil unless the certificate files are those in
	// the data folder. renewals counts the renewals.
	renewal  *client.Renewal
	renewals atomic.Uint64

	// reachedDirectly means that a session was opened without a proxy.
	reachedDirectly atomic.Bool
}

// New returns an agent for a valid config. It starts nothing.
func New(cfg Config) (*Agent, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	cfg.Logger = cmp.Or(cfg.Logger, slog.Default())
	cfg.FreezeFile = cmp.Or(cfg.FreezeFile, filepath.Join(cfg.Dir, freezeFile))
	servingInterval := cmp.Or(cfg.ProbeInterval, defaultServingInterval)
	cfg.ProbeInterval = cmp.Or(cfg.ProbeInterval, DefaultProbeInterval)
	a := &Agent{
		cfg:      cfg,
		log:      cfg.Logger.With("node", cfg.Node),
		inbox:    make(inbox, 1),
		process:  randomID(),
		observer: runsAsObserver(),

		claimsChanged: make(chan struct{}, 1), servingInterval: servingInterval,
		started: make(chan struct{}), meters: make(map[string]*meter),
	}
	if err := cfg.Tolerated(); err != nil {
		a.log.Warn("correct the config: members refuse these values unless they have stored them already", "error", err)
	}
	modes, err := cfg.changeModes(gateWorks)
	if err == nil {
		err = cfg.checkDovecotReload(modes)
	}
	if err != nil {
		return nil, fmt.Errorf("agent: %w", err)
	}
	a.modes, a.claims = modes, cfg.claims(modes)
	a.monitor = monitor.New(a.claims.GetServices())
	a.held = newHeldSet(a.claims.GetServices(), a.observes())
	a.daemons = a.newDaemonStates(cfg.Daemons)
	a.membership = &membership{
		configured:   cfg.Members,
		loopbackOnly: cfg.TLS.IsZero(),
		path:         filepath.Join(cfg.Dir, cacheFile),
	}
	if a.credentials, err = a.newCredentials(); err != nil {
		return nil, fmt.Errorf("agent: %w", err)
	}
	a.renewal = a.newRenewal()
	return a, nil
}

// Run runs the agent until ctx ends. Daemons keep running after that, except
// those of the builtin driver. Run may be called only once.
func (a *Agent) Run(ctx context.Context) (err error) {
	defer func() {
		for _, w := range a.workers {
			err = errors.Join(err, w.driver.Close())
		}
	}()
	lock, instance, err := openFolder(a.cfg.Dir)
	if err != nil {
		return fmt.Errorf("agent: %w", err)
	}
	defer func() { _ = filelock.Release(lock) }() // the end of the process also releases it
	a.instance = instance
	for _, path := range a.cfg.readableSecrets() {
		a.log.Warn("every user of this host may read a secret", "file", path, "fix", "chmod o-r "+path)
	}
	a.refreshFreeze()
	a.loadCache()
	table, err := a.openGate(ctx)
	if err != nil {
		return fmt.Errorf("agent: %w", err)
	}
	for _, d := range a.cfg.Daemons {
		w, err := a.newWorker(d, table)
		if err != nil {
			return fmt.Errorf("agent: %w", err)
		}
		a.workers = append(a.workers, w)
	}
	saved := jsonfile.ReadMap[monitor.Saved](filepath.Join(a.cfg.Dir, monitor.File), a.log)
	a.monitor.Recall(saved.Values, a.held.newest())
	answerBalancers, err := a.openBalancerPort()
	if err != nil {
		return fmt.Errorf("agent: %w", err)
	}
	close(a.started)

	var wait sync.WaitGroup
	wait.Go(func() { answerBalancers(ctx) })
	wait.Go(func() { a.monitor.Save(ctx, saved) })
	for _, w := range a.workers {
		w.start(ctx, &wait)
	}
	wait.Go(func() { a.acceptSets(ctx) })
	wait.Go(func() { a.watchFreeze(ctx) })
	if a.renewal != nil {
		wait.Go(func() { a.renewal.Run(ctx) })
	}
	looked := make(chan struct{})
	wait.Go(func() { (&hostMembers{a: a}).watch(ctx, looked) })
	wait.Go(func() {
		a.awaitFirstProbes(ctx)
		<-looked // the first heartbeat must not take a member off the node's record
		a.keepSession(ctx)
	})
	wait.Wait()
	return nil
}

func (a *Agent) awaitFirstProbes(ctx context.Context) {
	select {
	case <-a.monitor.Probed():
	case <-time.After(firstProbeWait):
	case <-ctx.Done():
	}
}

// Started returns a channel that is closed when Run has opened the data folder and the
// drivers. The agent needs no member and no running daemon for that.
func (a *Agent) Started() <-chan struct{} { return a.started }

// openGate returns the gate's table for the daemons that use the gate. It opens
// ports of services that are no longer in the config, and removes the table if
// no daemon uses the gate.
func (a *Agent) openGate(ctx context.Context) (*gate.Table, error) {
	var names []string
	for _, c := range a.claims.GetServices() {
		if c.GetChangeMode() == v1.ChangeMode_CHANGE_MODE_GATE {
			names = append(names, c.GetDaemon())
		}
	}
	if len(names) == 0 {
		return nil, gate.Remove(ctx, a.cfg.Dir)
	}
	table := gate.Open(a.cfg.Dir, names)
	if err := table.Forget(ctx, a.claims.GetServices()); err != nil {
		a.log.Error("the gate may still refuse services that have left this agent's config; the next start of the agent tries again", "error", err)
	}
	return table, nil
}

// specOf returns the spec for a daemon's driver. The daemon's folder is below dir.
func (a *Agent) specOf(d *filev1.DaemonConfig, dir, owner string) daemon.Spec {
	name := nameOf(d)
	services := slices.DeleteFunc(slices.Clone(a.claims.GetServices()), func(c *v1.ServiceClaim) bool { return c.GetDaemon() != name })
	return daemon.Spec{Name: name, Node: a.cfg.Node, Dir: filepath.Join(dir, name), Owner: owner, Services: services}
}

// hear passes on a member's acknowledgement.
func (a *Agent) hear(ack *v1.HeartbeatAck) {
	a.monitor.Hear(ack)
	for _, w := range a.workers {
		w.watch.hear(ack)
	}
}

// Held returns the epoch and generation of the newest set that the agent has
// begun to apply.
func (a *Agent) Held() (epoch, generation uint64) {
	h := a.monitor.Heartbeat()
	return h.GetEpoch(), h.GetGeneration()
}

// stateOf returns the state in which the worker last found a service.
func (a *Agent) stateOf(service string) v1.ServiceState { return a.monitor.Service(service).State() }
