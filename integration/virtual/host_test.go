package virtual

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/agent"
	"roster/agent/daemon"
	"roster/agent/health/check"
	"roster/integration/rig/wire"
	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// host is a mail host with a real agent and simulated daemons.
// The daemons continue when the agent ends, but not when the host fails.
type host struct {
	story.Host
	w    *world
	wire *wire.Host
	// public has the address of its daemons. No queue would move to a loopback address.
	public  *wire.Host
	daemons []*mailDaemon

	// joined is true if the host has an agent.
	joined bool
	// faults counts the steps that keep each fault going.
	faults map[fault]int
	// boots and disks count its boots, and the hosts that have had its id.
	boots, disks int
	down         bool
	// claim is the odd claim in the agent's config. observes is its mode.
	claim    string
	observes bool
	ordered  ledger
	// wrongSessions is its figure during the fault miscounts.
	wrongSessions float64
	// agentStarted is when its agent last started, and lostLink when it last lost the link to a member.
	agentStarted, lostLink time.Time
	// moveBegan is when the last move of its queue was ordered.
	moveBegan time.Time
	// retried is when the operator last ended its backoffs. Only settle uses it.
	retried time.Time
	// backlog is for how long it has lately had too much load.
	backlog time.Duration
	// fencedBy has the hosts whose fence of this one runs.
	fencedBy []*host
	// old is the last machine with its id that was given up without a drain.
	old oldMachine
	// workedWhileItBreaks is true if its last command began during the fault workBreaks.
	workedWhileItBreaks bool
	subscription        subscription
	// changed is closed and replaced after each change of the faults.
	changed chan struct{}

	agent *agent.Agent // nil: it does not run
	// life ends when the agent's process is killed.
	life context.Context
	stop func()
	// endAgent is like stop, but the host still answers the calls of the agent.
	endAgent func()
}

// fault is something that is wrong with a host.
type fault string

const (
	poweredOff fault = "powered off"
	// killed has ended all processes. Unlike after a loss of power, their connections are closed.
	killed      fault = "killed"
	agentKilled fault = "agent killed"
	// frozen accepts connections, and does nothing.
	frozen     fault = "frozen"
	storeLost  fault = "store lost"
	storeHung  fault = "store hung"
	wrongCheck fault = "wrong check"
	firewalled fault = "reaches only SMTP ports"
	deferring  fault = "receivers defer"
	noReceiver fault = "receivers are unreachable"
	noSocket   fault = "the socket for deliveries is missing"
	noAttempts fault = "the queue manager hangs"
)

func cutOff(direction string) fault { return fault("cut off: " + direction) }
func noResult(command string) fault { return fault("no result of its " + command) }
func cutFrom(member string) fault   { return fault("cut from " + member) }
func exitsSoon(service string) fault {
	return fault(service + " exits after its driver has started it")
}
func foreseen(service string) fault    { return fault(service + " is known not to start") }
func exits(service string) fault       { return fault(service + " exits at its start") }
func mute(service string) fault        { return fault(service + " starts and never answers") }
func hung(service string) fault        { return fault(service + " hangs") }
func ignoresStop(service string) fault { return fault(service + " ignores its stop") }

const shutsDown fault = "shuts down"

const balancerPort = 7410

func newHost(w *world, from story.Host) *host {
	h := &host{Host: from, w: w, wire: w.net.Host(from.ID), faults: map[fault]int{}, changed: make(chan struct{})}
	h.public = w.net.HostAt(from.ID, net.IPv4(192, 0, 2, byte(1+len(w.hosts))))
	for i, service := range w.story.Cluster.Services {
		h.daemons = append(h.daemons, newDaemon(h, service, 1000+i))
		if story.Queues(service) && w.story.Has(story.MoveQueue) {
			h.daemons[i].serveSMTP()
		}
	}
	return h
}

func (h *host) has(faults ...fault) bool {
	return slices.ContainsFunc(faults, func(f fault) bool { return h.faults[f] > 0 })
}

func (h *host) healthy() bool {
	for _, count := range h.faults {
		if count > 0 {
			return false
		}
	}
	return true
}

// disturb tells the judge that a fault of the host begins or ends.
func (h *host) disturb(unnoticed time.Duration) {
	h.w.log.note(judge.Fact{Kind: judge.Disturbed, Node: h.ID, Unnoticed: unnoticed})
}

func (h *host) daemon(service string) *mailDaemon {
	return h.daemons[slices.Index(h.w.story.Cluster.Services, service)]
}

// refresh applies the faults to the daemons. The world is locked.
func (h *host) refresh() {
	was := h.down
	if h.down = h.has(poweredOff, killed); was && !h.down {
		h.boots++
	}
	for _, d := range h.daemons {
		if h.down {
			d.end(judge.Fails)
			d.files, d.written, d.processes = userFiles{}, userFiles{}, map[string]*mailProcess{}
		} else if h.observes && h.joined && !d.running {
			d.start() // its unit does that
		}
		d.mute = d.mute && d.suffers(mute)
		d.refresh(judge.Fails)
	}
	close(h.changed)
	h.changed = make(chan struct{})
}

// follow starts or stops the agent. The caller has the turn.
func (h *host) follow() {
	var runs, should bool
	h.w.locked(func() { runs, should = h.agent != nil, h.joined && !h.down && !h.has(agentKilled) })
	switch {
	case runs && !should:
		h.stop()
		h.w.locked(func() { h.agent = nil })
	case should && !runs:
		h.start()
	}
}

func (h *host) start() {
	ctx, cancel := context.WithCancel(context.Background())
	var cfg agent.Config
	h.w.locked(func() { cfg = h.config(ctx) })
	a, err := agent.New(cfg)
	must(err)
	done := make(chan struct{})
	running, end := context.WithCancel(ctx)
	h.w.locked(func() {
		h.agent, h.life, h.stop = a, ctx, func() { cancel(); <-done }
		h.endAgent = func() { end(); <-done }
		h.agentStarted = time.Now()
		for _, d := range h.daemons {
			d.agentStarts()
		}
	})
	go func() {
		defer close(done)
		if err := a.Run(running); err != nil {
			h.w.log.breaks("crash/agent", "the agent of %s ends with: %v", h.ID, err)
		}
	}()
}

// config returns the agent's config. The world is locked.
func (h *host) config(life context.Context) agent.Config {
	w := h.w
	cfg := agent.Config{
		Node: h.ID, Dir: filepath.Join(w.dir, fmt.Sprint(h.ID, "-", h.disks)), Members: w.addresses(), Version: "virtual",
		Claims:   &v1.NodeClaims{Region: h.Region, Zone: h.Zone, Capacity: h.Capacity, Labels: map[string]string{"store": h.Store}},
		Balancer: &filev1.BalancerConfig{Listen: h.wire.Address(balancerPort), Allow: []string{"127.0.0.0/8"}},
		Logger:   slog.New(slog.DiscardHandler), Drivers: map[string]daemon.Driver{}, ProbeInterval: checkInterval,
		Probe: func(ctx context.Context, e *v1.Endpoint) error { return h.daemon(e.GetService()).probe(ctx) },
		Dial:  h.wire.Dial, Figures: h.figures,
		Host: &agent.SimulatedHost{BootID: fmt.Sprint("boot-", h.boots), Listen: h.wire.Listen, TestPort: h.testPort, Checks: map[string]func(context.Context) error{}},
	}
	cfg.Host.ShutsDown = func() (is bool) {
		w.locked(func() { is = h.has(shutsDown) })
		return is
	}
	if w.story.Cluster.Mailboxes == "delivered" {
		cfg.Deliveries = map[string]string{"smtp-inbound": h.Store}
	}
	if h.observes {
		cfg.Claims.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
	}
	if w.story.Cluster.Users == "fence" {
		cfg.Fence = []string{"true", "{node}"}
	}
	if h.claim == "capacity" {
		cfg.Claims.Capacity = 16000
	}
	if h.Member != "" {
		cfg.Host.Members = []string{w.member(h.Member).address}
	}
	if several := h.combined(); len(several) > 0 {
		several.addTo(&cfg)
	}
	for _, d := range h.daemons {
		if d.isCombined() {
			continue
		}
		cfg.Drivers[d.name()], cfg.Daemons = driver{d}, append(cfg.Daemons, d.config())
		if d.isDovecot() {
			cfg.Drivers[d.service] = dovecot{driver{d}}
		}
		if d.store() != "" {
			d.addChecks(&cfg, d.name())
		} else if w.story.Has(story.MoveQueue) || w.story.Has(story.DeferMail) { // a listing in each round makes a story slower
			cfg.Drivers[d.service] = postfix{driver{d}, life}
		}
	}
	return cfg
}

// addChecks adds the checks of a daemon with some name to the config of an agent.
func (d *mailDaemon) addChecks(cfg *agent.Config, name string) {
	cfg.Host.Checks[name] = d.check
	if d.h.w.story.Cluster.IdleCheck {
		cfg.Host.Checks[name+"/idle"] = d.checkIdle
	}
	if d.h.w.story.Cluster.Watchdog != "" && !story.IsTask(d.service) {
		cfg.Host.Checks[name+"/idle"] = d.checkAndStart
	}
}

// checkIdle looks at the store while the daemon is stopped.
func (d *mailDaemon) checkIdle(context.Context) error {
	d.h.enter()
	defer d.h.w.mu.Unlock()
	if d.checkFails() {
		return fmt.Errorf("%w: its store does not answer", check.ErrUnhealthy)
	}
	return nil
}

// name returns the name of the daemon in the agent's config. Members know a Dovecot by that.
func (d *mailDaemon) name() string {
	if d.service == "imap" && d.h.w.story.Cluster.Mailboxes == "dovecot" {
		return "dovecot"
	}
	return d.service
}

func (d *mailDaemon) config() *filev1.DaemonConfig {
	endpoint := &filev1.EndpointConfig{Host: d.ip(), Port: uint32(d.port)}
	if d.h.claim == "proxy" {
		endpoint.ProxyProtocol = v1.ProxyProtocol_PROXY_PROTOCOL_V1
	}
	c := &filev1.DaemonConfig{Name: d.name(), Storage: d.store(), Services: []*filev1.ServiceConfig{{Name: d.service, Endpoints: []*filev1.EndpointConfig{endpoint}}}}
	if story.IsTask(d.service) {
		c.Driver, c.Services[0].Endpoints = agent.DriverBuiltin, nil
	}
	if d.store() != "" && d.h.w.story.Cluster.Local {
		c.Storage = "local"
	}
	if d.store() != "" {
		c.Check = &filev1.CheckConfig{Interval: durationpb.New(checkInterval)}
	}
	if d.service == "imap" && d.h.w.story.Cluster.Mailboxes == "unnamed" {
		c.Storage, c.Driver = "", agent.DriverExec
	}
	d.addIdentity(c)
	return c
}

// figures returns the host's share of the load, or the wrong figure that it claims.
func (h *host) figures(service string) []*v1.Figure {
	if service != "imap" {
		return nil
	}
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	working := 0
	for _, other := range h.w.hosts {
		if other.daemon(service).state() == judge.Works {
			working++
		}
	}
	figure := &v1.Figure{Metric: story.Metric}
	if h.daemon(service).state() == judge.Works {
		figure.Value = float64(h.w.load) / float64(working)
	}
	switch h.claim {
	case "figure":
		figure.Value = 500 * story.Target
	case "figure-with-store":
		figure.Value, figure.Store = 500*story.Target, h.Store
	}
	if h.has(miscounts) {
		return []*v1.Figure{figure, {Metric: "sessions", Value: h.wrongSessions}}
	}
	return []*v1.Figure{figure}
}

// waitWhile blocks a call of the agent while a condition holds, but no longer than ctx. It returns
// with the world locked.
func (h *host) waitWhile(ctx context.Context, holds func() bool) {
	for h.w.mu.Lock(); holds() && ctx.Err() == nil; h.w.mu.Lock() {
		changed := h.changed
		h.w.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// enter begins a call of the agent, and locks the world. A frozen host runs no calls. It reports
// false if the agent's process is gone.
func (h *host) enter() (alive bool) {
	var life context.Context
	h.w.locked(func() { life = h.life })
	h.waitWhile(life, func() bool { return h.has(frozen) })
	return life.Err() == nil && !h.down
}
