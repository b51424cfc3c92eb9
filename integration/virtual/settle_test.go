package virtual

import (
	"slices"
	"time"

	"roster/integration/virtual/judge"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// settlesWithin is how long a cluster may take to settle after the last fault. If the operator
	// ends no backoff, it is settlesAloneWithin.
	settlesWithin      = 6 * time.Minute
	settlesAloneWithin = time.Hour
	// usersReturnWithin is how long the manual lets a node take to get half of the groups back.
	usersReturnWithin = 128 / 8 * 12 * time.Second
	// fairWithin is longer than the judge lets the sessions stay uneven.
	fairWithin = 10 * time.Minute
	// givesUpAfter is how long the operator watches a maintenance that says what it waits for.
	givesUpAfter = 20 * time.Second
	// retriesEvery is how long the operator waits before the next retry of a node. Quick retries would
	// look like a loop of Roster's.
	retriesEvery = 30 * time.Second
)

// settle waits until the cluster is as its topology says. Meanwhile the operator does only what
// status asks for, so a wait that status does not show never ends.
func (w *world) settle(zero time.Time) {
	w.locked(func() { w.paths.closed = true })
	w.await(w.ctx, insist, func() bool { return w.faults == 0 })
	w.log.say("step", "all faults are repaired; the operator follows status")
	limit := settlesWithin
	if w.story.Cluster.Patient {
		limit = settlesAloneWithin
	}
	if w.story.Cluster.Users != "" {
		limit += usersReturnWithin
	}
	pause.For(w.ctx, time.Millisecond) // no observation is made at the moment of a decision
	began := time.Now()
	countsFrom := began.Add(aftermath)
	awaitSettled := func() {
		for pause.For(w.ctx, statusEvery) && time.Since(began) < limit && !w.settled(countsFrom) {
			before := time.Now()
			w.followStatus(w.lastStatus(), time.Since(began) > givesUpAfter)
			// Only an order takes time. A status from before it does not show what it has set off.
			if now := time.Now(); now.After(before) && now.After(countsFrom) {
				countsFrom = now
			}
		}
	}
	awaitSettled()
	wasSettled := w.settled(countsFrom)
	w.awaitFairShares()
	w.readIncidents(zero)
	// Those take seconds, in which a pool may begin to shrink. That must end within the same limit.
	if wasSettled && !w.settled(countsFrom) {
		awaitSettled()
	}
	w.locked(func() {
		w.strandHeld()
		w.log.note(judge.Fact{Kind: judge.Ended})
		w.agree()
	})
}

// awaitFairShares goes on while the long sessions should still move, so that the judge sees whether they do.
func (w *world) awaitFairShares() {
	for began := time.Now(); time.Since(began) < fairWithin && w.sessionsShouldMove(); pause.For(w.ctx, statusEvery) {
		w.approvePlans(w.lastStatus())
	}
}

func (w *world) sessionsShouldMove() (should bool) {
	w.locked(func() {
		look := w.learnt.look
		should = look.CanEvenOut(w.learnt.demands) && slices.ContainsFunc(w.story.Stores(), func(store string) bool { return !look.SharesOf(store).Fair() })
	})
	return should
}

func (w *world) settled(since time.Time) (is bool) {
	w.locked(func() {
		inForce := map[judge.Part]int{}
		for name, s := range w.said.GetServices() {
			inForce[judge.Part{Service: name}] = int(s.GetFloorInForce())
		}
		is = judge.Settled(w.learnt.demands, inForce, w.learnt.look, w.learnt.said) && w.faults == 0 && !w.hasMail() && w.learnt.said.Asked.After(since)
	})
	return is
}

// followStatus gives the orders that a status asks for.
func (w *world) followStatus(s *v1.Status, impatient bool) {
	w.approvePlans(s)
	if impatient {
		w.followUsers(s.GetSentences())
	}
	if s.GetRollout().GetState() == v1.RolloutState_ROLLOUT_STATE_PAUSED {
		approveAll(w, v1.NewRolloutServiceClient(w.api).ResumeRollout, &v1.ResumeRolloutRequest{RequestId: w.api.RequestID()})
	}
	m := s.GetMaintenance()
	waits := slices.ContainsFunc(m.GetNodes(), func(n *v1.MaintenanceNode) bool { return n.GetWaiting() != nil })
	if m != nil && (!runs(m) || waits && impatient) {
		w.abortMaintenance()
	}
	w.followUnconfirmed(s.GetSentences())
	for _, row := range s.GetNodes() {
		if h := w.host(row.GetId()); h != nil {
			w.followNode(h, row, m == nil)
		}
	}
}

func (w *world) followNode(h *host, row *v1.NodeStatus, mayUndrain bool) {
	var n *v1.Node
	var joined bool
	w.locked(func() { n, joined = w.state().Node(h.ID), h.joined })
	if !joined { // a restore has brought its record back
		w.removeNode(h, true)
		return
	}
	if mayUndrain && (row.GetDrained() || row.GetBeingDrained()) {
		w.undrain(h)
	}
	if row.GetCordoned() {
		w.uncordon(h)
	}
	if n.GetAhead() != nil {
		approveAll(w, w.nodes().AdoptNode, &v1.AdoptNodeRequest{RequestId: w.api.RequestID(), Id: h.ID})
	}
	if len(n.GetBackoffs()) > 0 && !w.story.Cluster.Patient && time.Since(h.retried) >= retriesEvery {
		h.retried = time.Now()
		w.retry(h)
	}
}
