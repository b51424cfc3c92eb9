package server

import (
	"context"
	"time"

	"roster/fsm"
	"roster/fsm/schema"
	"roster/proto/pause"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
	"roster/server/rpc"
	"roster/server/status/incident"
)

const (
	// observeEvery is how often the leader looks for incidents.
	observeEvery = time.Second
	// statusLasts is how long the status of an unchanged state is used for that.
	statusLasts = 5 * time.Second
	// statusShare keeps the status of a large cluster from using more than 1/statusShare of a processor.
	statusShare = 20
)

// recordIncidents writes the events of incidents while this member leads.
func (m *Member) recordIncidents(ctx context.Context) error {
	r := &recorder{m: m, cluster: rpc.Cluster{Member: m.services}}
	r.cluster.Survival = func(*fsm.State) *v1.Survival { return nil } // it is expensive, and gives only notes
	for {
		if err := r.observe(ctx); err != nil && ctx.Err() == nil {
			m.log.Debug("an incident was not recorded yet", "error", err)
		}
		if !pause.For(ctx, observeEvery) {
			return ctx.Err()
		}
	}
}

// recorder connects a tracker of incidents to the status and the log.
type recorder struct {
	m       *Member
	cluster rpc.Cluster
	tracker incident.Tracker
	// learnt is the index up to which the tracker knows the events.
	learnt uint64
	// status is the last one. It was asked for at the time asked, and that took so long.
	status *v1.Status
	asked  time.Time
	took   time.Duration
}

func (r *recorder) observe(ctx context.Context) error {
	unobserved := r.m.leaderSeen.note(time.Now())
	state := r.m.machine.State()
	if state.Topology() == nil || state.RefuseNewerSchema(fsm.Command(&storev1.NoteIncident{})) != nil {
		return nil
	}
	if err := r.refresh(ctx, state); err != nil {
		return err
	}
	now := r.status.GetTime().AsTime().Add(time.Since(r.asked))
	events, _, err := state.Events(r.learnt, 0)
	if err != nil { // some are deleted already
		events, _, _ = state.Events(0, 0)
	}
	r.tracker.Learn(events)
	r.learnt = state.Index()
	switch {
	case unobserved >= incident.ShortestGap:
		r.tracker.NoLeader(lastLed(state, now, unobserved), now)
	case unobserved > observeEvery*3/2:
		r.tracker.NoLeader(now.Add(-unobserved), now)
	}
	r.tracker.OneEffect = state.Cluster().GetSchema() < schema.Sixth
	r.tracker.Observe(r.status, state.Node, now)
	for _, note := range r.tracker.Due(now, state.EventsCompleteSince().AsTime()) {
		if _, err := r.m.proposeAsLeader(ctx, note); err != nil {
			return err
		}
	}
	return nil
}

// refresh asks for a new status, unless the last one is good enough.
func (r *recorder) refresh(ctx context.Context, state *fsm.State) error {
	age := time.Since(r.asked)
	isCurrent := r.status.GetIndex() == state.Index() && age < statusLasts
	if isCurrent || age < min(statusShare*r.took, statusLasts) {
		return nil
	}
	asked := time.Now()
	answer, err := r.cluster.GetStatus(ctx, &v1.GetStatusRequest{Stale: true}) // the leader's own state is the newest
	if err != nil {
		return err
	}
	r.status, r.asked, r.took = answer.GetStatus(), asked, time.Since(asked)
	return nil
}

// lastLed returns when the cluster last had a leader before now. This member has known none for some time,
// but an event shows that another member has led meanwhile. The newest events may be this leader's own.
func lastLed(state *fsm.State, now time.Time, unobserved time.Duration) time.Time {
	isEarlier := func(e *v1.Event) bool { return now.Sub(e.GetTime().AsTime()) > incident.ShortestGap/2 }
	events, _, _ := state.LastEvents(0, 1, isEarlier) // only another index can fail
	if len(events) == 0 {
		return now
	}
	return moment.Later(now.Add(-unobserved), events[0].GetTime().AsTime())
}
