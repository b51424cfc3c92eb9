// Package agent is the part of Roster that runs on a mail host. It keeps a
// session with one cluster member, stores the node's newest assignment set on
// disk, and starts, drains and stops daemons to match it. It owns the data
// folder and the drivers. It must not know how members decide, and never
// imports server or fsm.
//
// Begin reading at Agent.Run. It starts all goroutines and waits for them. This package connects these
// packages below internal/:
//
//   - config reads the config, and derives claims, drivers and checks from it.
//   - link talks to the members, and holds the newest set with a goal for each daemon.
//   - worker brings one daemon to its goal; see workers.go.
//   - watch follows further aspects of a daemon; see watchers.go.
//   - health/monitor runs the checks, keeps the reports, and keeps clients from a service that is not ready.
//   - secrets removes secrets from all that leaves the agent.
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

	"roster/agent/callers"
	"roster/agent/config"
	"roster/agent/daemon"
	"roster/agent/daemon/gate"
	"roster/agent/health/monitor"
	"roster/agent/health/witness"
	"roster/agent/host/jsonfile"
	"roster/agent/host/tick"
	"roster/agent/link"
	"roster/agent/measure"
	"roster/agent/proxyheader"
	"roster/agent/secrets"
	"roster/agent/watch"
	"roster/agent/watch/users"
	"roster/agent/worker"
	"roster/internal/thishost"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Capability tells members which features this agent has. Raise it by one for each feature that members
// must not ask of the agents of the last release. 5 is that of 0.5.0, and members refuse a lower one.
const Capability = 6

// firstProbeWait limits how long the first session waits for the first probes. A
// restarted agent should report running services as serving in its first
// heartbeat.
const firstProbeWait = 3 * time.Second

// defaultServingInterval is the pause between probes of a service that answers.
const defaultServingInterval = DefaultProbeInterval / 2

// Agent applies the assignment set of one node.
type Agent struct {
	cfg Config
	log *slog.Logger

	// instance is the random id of the data folder.
	instance string
	// observer is true if this process may observe daemons, but not change them.
	observer bool
	modes    map[string]config.ChosenMode // by daemon
	claims   *v1.NodeClaims

	// servingInterval is the pause between probes of a service that answers.
	servingInterval time.Duration
	ticks           *tick.Clock
	link            *link.Link
	held            *link.HeldSet
	callers         *callers.Known
	header          *proxyheader.Keeper
	tellsBalancers  atomic.Bool
	monitor         *monitor.Monitor
	witness         *witness.Witness
	secrets         *secrets.Keeper
	daemons         map[string]*worker.State // by name
	meters          measure.Meters
	freezing        sync.Mutex
	started         chan struct{}
	workers         []*worker.Worker
	watchers        []*watch.List // of each worker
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
		observer: runsAsObserver(),

		servingInterval: servingInterval,
		ticks:           new(tick.Clock),
		started:         make(chan struct{}), meters: measure.Meters{},
	}
	if err := cfg.Tolerated(); err != nil {
		a.log.Warn("correct the config: it is accepted only because this agent has run before", "error", err)
	}
	modes, err := config.ChangeModes(cfg)
	if err != nil {
		return nil, fmt.Errorf("agent: %w", err)
	}
	a.modes, a.claims = modes, config.Claims(cfg, modes)
	a.monitor, a.secrets = monitor.New(a.claims.GetServices()), config.Secrets(cfg)
	a.witness = witness.New(testPort(cfg), a.monitor.PutPortTests)
	if a.link, err = link.New(a.linkConfig()); err != nil {
		return nil, fmt.Errorf("agent: %w", err)
	}
	if a.callers, err = callers.Load(cfg.Dir); err != nil {
		a.log.Warn("the balancers and verifiers are not known until a member answers", "error", err)
	}
	a.held = a.link.Held()
	a.header = proxyheader.NewKeeper(proxyheader.Agent{Config: cfg, Callers: a.callers.Now, GoalOf: a.held.GoalOf, LacksRights: a.observer, Log: a.log})
	a.daemons = worker.NewStates(cfg.Daemons, a.held, a.monitor)
	return a, nil
}

func (a *Agent) linkConfig() link.Config {
	c := link.Config{
		Node: a.cfg.Node, Dir: a.cfg.Dir, Version: a.cfg.Version, Members: a.cfg.Members, TLS: a.cfg.TLS,
		Heartbeat: a.cfg.Heartbeat, Dial: a.cfg.Dial, Logger: a.log, OnState: a.cfg.OnLinkState, Ticks: a.ticks,
		Claims: a.claims, Capability: Capability, Process: randomID(), BootID: bootID(a.cfg),
		Reports: cleanReports{a.monitor, a.secrets}, Probed: a.monitor.Probed(), Figures: a.figures, Welcomed: a.welcome, Acknowledged: a.hear,
	}
	if a.cfg.Host != nil {
		c.HostMembers = a.cfg.Host.Members
	}
	return c
}

// Run runs the agent until ctx ends. Daemons keep running after that, except
// those of the builtin driver. Run may be called only once.
func (a *Agent) Run(ctx context.Context) (err error) {
	defer func() {
		for _, w := range a.workers {
			err = errors.Join(err, w.Close())
		}
	}()
	lock, instance, err := openFolder(a.cfg.Dir)
	if err != nil {
		return fmt.Errorf("agent: %w", err)
	}
	defer func() { _ = thishost.Unlock(lock) }() // the end of the process also releases it
	a.instance = instance
	a.refreshFreeze()
	a.link.Load()
	a.forgetPeerPorts(ctx)
	table, err := a.openGate(ctx)
	if err != nil {
		return fmt.Errorf("agent: %w", err)
	}
	host := a.workerHost()
	for _, d := range a.cfg.Daemons {
		w, err := a.openDaemon(d, table, host)
		if err != nil {
			return fmt.Errorf("agent: %w", err)
		}
		a.workers = append(a.workers, w)
	}
	saved := jsonfile.ReadMap[monitor.Saved](filepath.Join(a.cfg.Dir, monitor.File), a.log)
	a.monitor.Recall(saved.Values, a.held.Newest())
	answerBalancers, err := a.openBalancerPort()
	if err != nil {
		return fmt.Errorf("agent: %w", err)
	}
	close(a.started)

	a.ticks.Start()
	var wait sync.WaitGroup
	wait.Go(func() { answerBalancers(ctx) })
	wait.Go(func() { a.monitor.Save(ctx, saved) })
	for _, w := range a.workers {
		w.Start(ctx, &wait)
	}
	wait.Go(func() { a.witness.Run(ctx) })
	wait.Go(func() { a.header.Run(ctx) })
	wait.Go(func() { a.watchFreeze(ctx) })
	wait.Go(func() { a.boundLogs(ctx) })
	// At a shutdown, the reports go on until the watchers have left.
	reporting, endReports := context.WithCancel(context.WithoutCancel(ctx))
	defer endReports()
	wait.Go(func() { a.secrets.Run(reporting) })
	wait.Go(func() { a.link.Run(reporting, instance, a.awaitFirstProbes) })
	<-ctx.Done()
	a.leave(reporting)
	endReports()
	wait.Wait()
	return nil
}

// awaitFirstProbes also waits for the first read of the secrets, which may need a daemon's tools.
func (a *Agent) awaitFirstProbes(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, firstProbeWait)
	defer cancel()
	a.secrets.Refresh(ctx)
	select {
	case <-a.monitor.Probed():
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

// forgetPeerPorts removes the rules for peer ports if the config no longer wants them.
func (a *Agent) forgetPeerPorts(ctx context.Context) {
	if a.cfg.Peers.ProtectPorts {
		return
	}
	if err := users.OpenPeerPorts(a.cfg.Dir).Remove(ctx); err != nil {
		a.log.Warn("the old rules of protect_peer_ports stay, and refuse new nodes", "error", err)
	}
}

// specOf returns the spec for a daemon's driver. The daemon's folder is below dir.
func (a *Agent) specOf(d *filev1.DaemonConfig, dir, owner string) daemon.Spec {
	name := config.NameOf(d)
	services := slices.DeleteFunc(slices.Clone(a.claims.GetServices()), func(c *v1.ServiceClaim) bool { return c.GetDaemon() != name })
	return daemon.Spec{Name: name, Node: a.cfg.Node, Dir: filepath.Join(dir, name), Owner: owner, Services: services, Callers: a.callers.Now}
}

// Held returns the epoch and generation of the newest set that the agent has
// begun to apply.
func (a *Agent) Held() (epoch, generation uint64) {
	h := a.monitor.Heartbeat()
	return h.GetEpoch(), h.GetGeneration()
}

// figures returns the figures for the reports of a heartbeat.
func (a *Agent) figures(reports []*v1.ServiceReport) *v1.Figures {
	return a.meters.Figures(reports, a.cfg.Figures)
}
