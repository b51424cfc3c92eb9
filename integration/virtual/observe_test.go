package virtual

import (
	"math"
	"slices"
	"time"

	"roster/fsm"
	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/internal/health"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const (
	// tick is how often the world is observed, and each client makes an attempt.
	tick        = judge.Tick
	statusEvery = 2 * time.Second
)

// observe lets the daemons and the clients work, and adds an observation to the history.
func (w *world) observe() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if leader := w.leading(); leader != w.learnt.leader {
		w.learnt.leader = leader
		if leader != nil {
			w.log.say("raft", "%s leads", leader.name)
		}
	}
	state := w.state()
	look := &judge.Observation{
		Hosts: map[string]judge.Host{}, Faults: w.faults > 0, Epoch: state.Cluster().GetEpoch(),
		LastSchema: state.Cluster().GetSchema() < fsm.Schema,
		OldSchema:  w.story.Cluster.Schema != 0 && state.Cluster().GetSchema() < 3,
		Leader:     w.learnt.leader != nil, SafeMode: state.SafeMode() != nil, Canary: state.RolloutOrder().GetCanary() != nil,
		Pools: w.pools(), Maintenance: maintenanceOf(state.Maintenance()), Verified: w.stopVerifier != nil,
	}
	look.NoIncidents = w.story.Cluster.Schema != 0 && state.Cluster().GetSchema() < 4
	w.observeMembers(look)
	if look.Leader {
		look.Leads = w.learnt.leader.name
	}
	w.moveLongClients()
	w.observeSessions(look)
	for _, h := range w.hosts {
		for _, d := range h.daemons {
			d.work()
		}
		w.observeHost(look, h)
	}
	w.attempts(look)
	w.strain(look)
	w.observeUsers(look)
	w.learnt.look = look
	w.log.shows("world", w.sightsOf(look))
	w.log.note(judge.Fact{Kind: judge.Looked, Look: look})
}

func (w *world) pools() (all []judge.Pool) {
	for _, p := range w.learnt.written.GetPools() {
		pool := judge.Pool{Name: p.GetName(), Services: p.GetServices(), Shared: p.GetShared(), Size: int(p.GetCount()), Max: int(p.GetScale().GetMax())}
		if stores := p.GetWhere()["store"].GetValues(); len(stores) == 1 {
			pool.Store = stores[0]
		}
		for _, size := range w.state().PoolSizes() {
			if size.GetPool() == pool.Name {
				pool.Size, pool.Needed = int(size.GetSize()), w.needed(p.GetScale())
			}
		}
		all = append(all, pool)
	}
	return all
}

// needed returns the number of nodes for the real load of a pool.
func (w *world) needed(s *v1.Scale) int {
	if s.GetMetric() == "sessions" {
		return int(math.Ceil(float64(w.long.wanted) / s.GetTarget()))
	}
	return (w.load + story.Target - 1) / story.Target
}

func maintenanceOf(m *v1.Maintenance) judge.Maintenance {
	seen := judge.Maintenance{ID: m.GetId(), Active: maintenance.Active(m), Done: maintenance.In(m, maintenance.Done)}
	seen.Away, seen.Back = maintenance.In(m, maintenance.Working, maintenance.Returning), maintenance.In(m, maintenance.Baking)
	for _, n := range m.GetNodes() {
		commandFailed := n.GetOutcome() == v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_FAILED || n.GetUndoCause().GetCode() == reasons.WorkFailed
		if n.GetFailure() != nil && !commandFailed {
			seen.Failure, seen.TooSlow = n.GetFailure().GetCode(), n.GetFailure().GetCode() == reasons.DrainTookTooLong
		}
	}
	return seen
}

func (w *world) observeMembers(look *judge.Observation) {
	for _, m := range w.members {
		if m.inMajority() != m.seen.Works {
			w.disturbMembers()
		}
		m.seen.Works = m.inMajority()
		if m.seen.Works {
			m.seen.LastWorked = time.Now()
		}
		if i := slices.IndexFunc(w.hosts, func(h *host) bool { return h.Member == m.name }); i >= 0 {
			m.seen.Host = w.hosts[i].ID
		}
		look.Restoring = look.Restoring || m.id == ""
		look.Members = append(look.Members, m.seen)
		look.WrongClock = look.WrongClock || m.clock != 0
	}
}

// reconnects reports whether an agent may still wait for a member that it no longer reaches.
func (h *host) reconnects() bool {
	misses := slices.ContainsFunc(h.w.members, func(m *member) bool { return h.w.net.IsCut(h.ID, m.name) })
	return misses && time.Since(h.lostLink) < story.DownAfter
}

// heard reports whether a host's agent runs, and must have a session with the leader's majority.
func (w *world) heard(h *host) bool {
	reaches := slices.ContainsFunc(w.members, func(m *member) bool { return m.seen.Works && !w.net.IsCut(h.ID, m.name) })
	return h.agent != nil && w.learnt.leader != nil && reaches && !h.reconnects()
}

// observeHost adds to an observation what a host can do, and what it does.
func (w *world) observeHost(look *judge.Observation, h *host) {
	n := w.state().Node(h.ID)
	seen := judge.Host{
		Store: h.Store, Region: h.Region, Zone: h.Zone, Capacity: h.capacity(), Claim: h.claim, Dovecot: h.dovecot(), Services: map[string]judge.Instance{},
		Joined: h.joined, AgentRuns: h.agent != nil && !h.has(frozen), AgentStarted: h.agentStarted,
		Heard: w.heard(h), Reconnects: h.reconnects(), Silent: h.has(poweredOff, frozen, cutOff(story.Both), cutOff(story.Out)),
		Faulty: !h.healthy(), LosesResults: h.has(noResult("check"), noResult("driver"), noResult("queue-tool")), Off: w.crew.leftOff(h.ID),
		Down: n.GetState() == v1.NodeState_NODE_STATE_DOWN, Unconfirmed: n == nil || n.GetUnconfirmed(),
		Move: w.moveOf(n.GetQueueMove()), ReachesOnlySMTP: h.has(firewalled),
		FailsUnseen: h.failsUnseen(), BrokenByWork: h.brokenByWork(), BansBalancer: h.has(bansBalancer), Miscounts: h.has(miscounts),
	}
	seen.LosesChecks, seen.Reserved = h.has(noResult("check")), slices.ContainsFunc(n.GetAssignments(), w.reserves)
	seen.Work, seen.TakenOver = w.crew.worksOn(h.ID)
	w.observeOrders(&seen, h)
	for _, d := range h.daemons {
		instance := d.observe(node.Assignment(n, d.service).GetPool())
		instance.AwaitsTest = slices.ContainsFunc(n.GetUnproven(), func(u *v1.Unproven) bool { return u.GetService() == d.service && u.GetAwaitsTest() })
		seen.Services[d.service] = instance
	}
	look.Hosts[h.ID] = seen
	if h.agent != nil {
		if epoch, generation := h.agent.Held(); epoch != 0 {
			w.log.note(judge.Fact{Kind: judge.Held, Node: h.ID, Version: judge.Version{Epoch: w.history(epoch), Generation: generation}})
		}
	}
}

func (d *mailDaemon) observe(pool string) judge.Instance {
	i := judge.Instance{
		State: d.state(), Store: d.store(), Wants: d.wants, Pool: pool, Standby: d.standby,
		Told: d.told || d.checkFailed, WasTold: time.Since(d.checkFailedAt) <= tick,
		NeverPassed: d.lacksStore() && !d.passed, WrongCheck: d.checkFails() && !d.lacksStore(),
		Hangs: d.suffers(hung), StoreHangs: d.store() != "" && d.h.has(storeHung),
		OnlyClientsShow: d.store() != "" && d.h.has(sessionsFail),
		Expired:         d.service == "imap" && d.h.hasRefusedCertificate(), MayNotSend: d.mayNotSend(), AwaitsUsers: d.h.w.waitsForGroups(d),
		RisksMailboxes: d.wants != judge.Serving && d.risksMailboxes(),
		Unguarded:      d.greets() && d.unfit(),
	}
	i.Fit, i.Sessions, i.Long = d.fit(), len(d.sessions), countLong(d.sessions)
	i.StartTakes, i.StartsMute = d.startTakes(), d.mute || d.suffers(mute) && !d.running
	i.CheckPassesNowhere = i.WrongCheck && !d.checkPassedOnItsStore()
	if d.wants != judge.Serving || d.answers {
		return i
	}
	if d.answered.Before(d.assigned) {
		i.Starts = d.assigned
	}
	// A process that its own agent has started, as after a boot, is ready only after its first check.
	if d.running && d.answered.Before(d.started) && d.started.After(i.Starts) {
		i.Starts = d.started
	}
	if d.checkFailed && d.listens() {
		i.CheckFails = d.failedAt.Add(max(d.noticeWithin, d.unnoticed()))
	}
	return i
}

func (d *mailDaemon) checkPassedOnItsStore() bool {
	for _, h := range d.h.w.hosts {
		if other := h.daemon(d.service); other.passed && other.store() == d.store() {
			return true
		}
	}
	return false
}

// waitsForGroups reports whether a Dovecot must not start: the topology turns the groups on, and that
// change waits for a silent host that may have any user open.
func (w *world) waitsForGroups(d *mailDaemon) bool {
	silent := func(h *host) bool {
		return h.Store == d.h.Store && !w.heard(h) && !h.dovecot().Grouped && h.daemon(d.service).wants != judge.Nothing
	}
	return d.isDovecot() && !d.h.dovecot().Grouped && health.AsksForUsers(w.learnt.written) && slices.ContainsFunc(w.hosts, silent)
}

// reserves reports whether the operator's file keeps the node of an assignment for its own pool.
func (w *world) reserves(a *v1.Assignment) bool {
	return slices.ContainsFunc(w.learnt.written.GetPools(), func(p *v1.Pool) bool {
		return p.GetName() == a.GetPool() && p.StandIn != nil && !p.GetStandIn()
	})
}
