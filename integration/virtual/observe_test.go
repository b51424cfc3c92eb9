package virtual

import (
	"context"
	"slices"
	"strings"
	"time"

	"roster/fsm/record"
	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/internal/maintenance"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const (
	// tick is how often the world is observed, and each client makes an attempt.
	tick        = time.Second
	statusEvery = 2 * time.Second
	// startBound is the longest time that a start may be in progress.
	startBound = 65 * time.Second
)

// observe lets the daemons and the clients work, and adds an observation to the history.
func (w *world) observe() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if leader := w.leading(); leader != w.learnt.leader {
		w.learnt.leader = leader
		w.disturb(0)
		if leader != nil {
			w.log.say("raft", "%s leads", leader.name)
		}
	}
	state, policy := w.state(), w.state().Effective().GetPolicy()
	look := &judge.Observation{
		Leader: w.learnt.leader != nil, SafeMode: state.SafeMode() != nil, Faults: w.faults > 0, Canary: state.RolloutOrder().GetCanary() != nil,
		RepairAllowed: len(state.Freezes()) == 0 && state.SafeMode() == nil && policy.GetRepair() == v1.Automation_AUTOMATION_AUTO,
		NeedsApproval: policy.GetRepair() == v1.Automation_AUTOMATION_APPROVE && policy.GetRebalance() == v1.Automation_AUTOMATION_APPROVE,
		Sure:          map[string]int{}, Eligible: map[string][]string{}, Starting: map[string]bool{}, Failed: map[string]string{},
		Epoch: state.Cluster().GetEpoch(), Hosts: map[string]judge.Host{}, Pools: w.pools(), Maintenance: maintenanceOf(state.Maintenance()),
	}
	if look.Leader {
		look.Leads = w.learnt.leader.name
	}
	for _, h := range w.hosts {
		for _, d := range h.daemons {
			d.work()
			d.noteUnchecked()
		}
		w.observeHost(look, h)
	}
	w.attempts(look)
	w.observeUsers(look)
	w.learnt.look = look
	w.log.shows("world", w.sightsOf(look))
	w.log.note(judge.Fact{Kind: judge.Looked, Look: look})
}

func (w *world) pools() (all []judge.Pool) {
	for _, p := range w.state().Effective().GetPools() {
		pool := judge.Pool{Name: p.GetName(), Services: p.GetServices(), Shared: p.GetShared(), Size: int(p.GetCount()), Max: int(p.GetScale().GetMax())}
		for _, size := range w.state().PoolSizes() {
			if size.GetPool() == pool.Name {
				pool.Size, pool.Needed = int(size.GetSize()), (w.load+story.Target-1)/story.Target
			}
		}
		all = append(all, pool)
	}
	return all
}

func maintenanceOf(m *v1.Maintenance) judge.Maintenance {
	seen := judge.Maintenance{ID: m.GetId(), Active: maintenance.Active(m), Done: maintenance.In(m, maintenance.Done)}
	seen.Away, seen.Back = maintenance.In(m, maintenance.Working, maintenance.Returning), maintenance.In(m, maintenance.Baking)
	for _, n := range m.GetNodes() {
		if n.GetFailure() != nil && n.GetOutcome() != v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_FAILED {
			seen.Failure, seen.TooSlow = n.GetFailure().GetCode(), n.GetFailure().GetCode() == reasons.DrainTookTooLong
		}
	}
	return seen
}

// heard reports whether a host's agent runs and can reach every member that the
// leader can reach. The agent may have its session with another member, but then it
// notices the fault in time.
func (w *world) heard(h *host) bool {
	leader := w.learnt.leader
	if h.agent == nil || leader == nil {
		return false
	}
	return !slices.ContainsFunc(w.members, func(m *member) bool {
		return m.run != nil && !w.net.IsCut(m.name, leader.name) && w.net.IsCut(h.ID, m.name)
	})
}

// observeHost adds to an observation what a host can do, and what it does.
func (w *world) observeHost(look *judge.Observation, h *host) {
	n := w.state().Node(h.ID)
	seen := judge.Host{
		Store: h.Store, Heard: n != nil && w.heard(h), Healthy: h.healthy(), Observes: h.observes, Claim: h.claim, Dovecot: h.dovecot(),
		Registered: n != nil, Unconfirmed: unconfirmed(n), Cordoned: n.GetSettings().GetCordoned(),
		Down: n.GetState() == v1.NodeState_NODE_STATE_DOWN, Drain: drainer(n), Granted: granted(w.state().Maintenance(), n), Services: map[string]judge.Instance{},
	}
	seen.MissesMember = slices.ContainsFunc(w.members, func(m *member) bool { return w.net.IsCut(h.ID, m.name) })
	seen.Work, seen.TakenOver = w.crew.worksOn(h.ID)
	seen.Outage = outageAccepted(w.state().Maintenance(), n)
	seen.Off, seen.Move = w.crew.leftOff(h.ID), w.moveOf(n.GetQueueMove())
	for _, d := range h.daemons {
		a := record.Assignment(n, d.service)
		seen.Services[d.service] = judge.Instance{
			State: d.state(), Wants: d.wants, Pool: a.GetPool(), Told: d.told || d.checkFailed || d.flaps.holds(),
			NeverPassed: d.lacksStore() && !d.passed, WrongCheck: (d.checkFails() || d.flaps.holds()) && !d.lacksStore(),
			Flaps: d.flaps.holds(), Hangs: d.state() == judge.Sick && !d.greets(), Standby: d.standby,
			Expired: d.refusedCertificate(), MayNotSend: d.mayNotSend(), WasTold: time.Since(d.checkFailedAt) <= tick,
		}
		switch {
		case n == nil || h.agent == nil:
		case a == nil:
			w.observeSpare(look, n, d)
		case countsForFloor(h, a):
			w.observeAssigned(look, n, d)
		}
	}
	look.Hosts[h.ID] = seen
	if h.agent != nil {
		if epoch, generation := h.agent.Held(); epoch != 0 {
			w.log.note(judge.Fact{Kind: judge.Held, Node: h.ID, Version: judge.Version{Epoch: w.history(epoch), Generation: generation}})
		}
	}
}

// countsForFloor reports whether a service should serve. One on a host that only observes needs a pool.
func countsForFloor(h *host, a *v1.Assignment) bool {
	return a.GetWanted() == v1.Wanted_WANTED_SERVING && (!h.observes || a.GetPool() != "")
}

func unconfirmed(n *v1.Node) bool { return n == nil || n.GetUnconfirmed() }

// observeSpare notes whether a node could take a service that it does not have.
func (w *world) observeSpare(look *judge.Observation, n *v1.Node, d *mailDaemon) {
	if i := slices.IndexFunc(n.GetBackoffs(), func(b *v1.Backoff) bool { return b.GetService() == d.service }); i >= 0 {
		look.Failed[d.service] = n.GetBackoffs()[i].GetReason().GetCode()
		return
	}
	if d.mayNotSend() || w.waitsForGroups(d) {
		return
	}
	h := d.h
	available := n.GetState() == v1.NodeState_NODE_STATE_UP && !n.GetSettings().GetCordoned() && drainer(n) == "" && n.GetAhead() == nil && !n.GetUnconfirmed()
	if available && w.lostInStore(d) && w.heard(h) && h.healthy() && !h.observes && !d.running && !slices.ContainsFunc(n.GetAssignments(), w.keepsFromStandingIn) {
		look.Eligible[d.service] = append(look.Eligible[d.service], h.ID)
	}
}

// waitsForGroups reports whether a Dovecot must not start: the topology turns the groups on, and that
// change waits for a silent host that may have any user open.
func (w *world) waitsForGroups(d *mailDaemon) bool {
	silent := func(h *host) bool {
		return h.Store == d.h.Store && !w.heard(h) && !h.dovecot().Grouped && h.daemon(d.service).wants != judge.Nothing
	}
	return d.isDovecot() && !d.h.dovecot().Grouped && record.AsksForUsers(w.state().Effective()) && slices.ContainsFunc(w.hosts, silent)
}

// lostInStore reports whether a daemon has the mailboxes of a lost one. With one store, that is
// always so: a floor may also be broken because a node was removed.
func (w *world) lostInStore(d *mailDaemon) bool {
	return len(w.story.Stores()) == 1 || slices.ContainsFunc(w.hosts, func(h *host) bool {
		other := h.daemon(d.service)
		return other.wants == judge.Serving && !other.answers && other.store() == d.store()
	})
}

func (w *world) keepsFromStandingIn(a *v1.Assignment) bool {
	return a.GetStandIn() || a.GetWanted() == v1.Wanted_WANTED_DRAINING || slices.ContainsFunc(w.state().Effective().GetPools(), func(p *v1.Pool) bool {
		return p.GetName() == a.GetPool() && p.StandIn != nil && !p.GetStandIn()
	})
}

// observeAssigned notes whether a service answers, starts, or has failed to start.
func (w *world) observeAssigned(look *judge.Observation, n *v1.Node, d *mailDaemon) {
	fresh := d.answered.Before(d.assigned)
	// A process that its own agent has started, as after a boot, is ready only after its first check.
	restarts := d.running && (!d.listens() || d.lacksStore()) && time.Since(d.started) < startBound
	switch {
	case d.answers && w.heard(d.h):
		look.Sure[d.service]++
	case d.answers:
	case (d.checkFailed || d.flaps.holds()) && d.listens() && time.Since(d.failedAt) < startBound+max(d.noticeWithin, d.unnoticed()): // Roster waits for the other checks of the store
		look.Failed[d.service] = "its check fails"
	case fresh && time.Since(d.assigned) < startBound, restarts:
		look.Starting[d.service] = true
	case fresh && record.Report(n, d.service).GetDetail() != "":
		look.Failed[d.service] = record.Report(n, d.service).GetDetail()
	}
}

// askStatus asks for the status, as monitoring does.
func (w *world) askStatus() {
	asked := time.Now()
	ctx, cancel := context.WithTimeout(w.ctx, 5*time.Second)
	defer cancel()
	answer, err := v1.NewClusterServiceClient(w.api).GetStatus(ctx, &v1.GetStatusRequest{})
	if err != nil {
		w.log.shows("status", nil)
		return
	}
	s := answer.GetStatus()
	said := statusOf(s)
	said.Asked = asked
	w.checkTexts(s.GetSentences()...)
	w.checkFindings(s)
	w.log.shows("status", sightsOfStatus(s))
	w.locked(func() {
		if s.GetState() != w.said.GetState() || s.GetPlannedWork() != w.said.GetPlannedWork() {
			w.log.say("status", "%s%s", enum.Word(s.GetState()), map[bool]string{true: ", planned work"}[s.GetPlannedWork()])
		}
		w.said, w.learnt.said = s, said
		w.checkSecondary(s)
	})
	w.log.note(judge.Fact{Kind: judge.Said, Status: said})
}

func statusOf(s *v1.Status) *judge.Status {
	said := &judge.Status{
		Settled: s.GetSettled(), RolloutDone: s.GetRollout().GetState() <= v1.RolloutState_ROLLOUT_STATE_DONE,
		Floors: map[string]int{}, Text: strings.Join(reasons.Texts(s.GetSentences()), "; "),
	}
	if s.GetPlannedWork() {
		said.Fine = "planned-work"
	} else if s.GetState() == v1.StatusState_STATUS_STATE_OK {
		said.Fine = "ok"
	}
	for _, shortage := range s.GetShortages() {
		said.Short = append(said.Short, shortage.GetPool(), shortage.GetService())
	}
	for name, one := range s.GetServices() {
		if said.Floors[name] = int(one.GetFloorInForce()); len(one.GetStandIns()) > 0 {
			said.StandIns = append(said.StandIns, name)
		}
	}
	for _, p := range s.GetPlans() {
		if p.GetState() == v1.PlanState_PLAN_STATE_PENDING {
			said.Waiting = append(said.Waiting, startsOf(p.GetPlan())...)
		}
	}
	return said
}

func startsOf(p *v1.Plan) (starts []judge.Start) {
	for _, wave := range p.GetWaves() {
		for _, m := range wave.GetMoves() {
			if m.GetAction() == v1.Action_ACTION_START {
				starts = append(starts, judge.Start{Node: m.GetNode(), Service: m.GetService()})
			}
		}
	}
	return starts
}
