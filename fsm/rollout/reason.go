package rollout

import (
	"time"

	"roster/fsm/effect"
	"roster/internal/diagnosis"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// moveReason returns why the wave makes a move.
func (f *facts) moveReason(t *task, action v1.Action) *v1.Reason {
	switch action {
	case v1.Action_ACTION_START:
		return t.reason
	case v1.Action_ACTION_UNDRAIN:
		return reasons.New(reasons.ServiceNeededAgain, "pool", t.pool)
	case v1.Action_ACTION_DRAIN:
		return f.drainReason(t)
	case v1.Action_ACTION_STOP:
		return stopReason(t)
	}
	switch {
	case !t.wantedHere():
		return reasons.New(reasons.SlotGivenAway, "nodes", t.host.GetId(), "pools", t.assignment.GetPool())
	case t.standIn:
		return reasons.With(reasons.New(reasons.BecomesStandIn), t.reason)
	}
	return reasons.New(reasons.PoolChanged, "node", t.host.GetId(), "pool", t.pool)
}

func (f *facts) drainReason(t *task) *v1.Reason {
	if len(f.wanted[t.service]) == 0 {
		return reasons.New(reasons.NoPoolHasService, "service", t.service)
	}
	pool := t.assignment.GetPool()
	ready := reasons.New(reasons.ServiceReadyOnNodes, "service", t.service, "ready", reasons.Number(f.ready[t.service]))
	switch {
	case t.host.operatorDrains:
		return reasons.With(reasons.New(reasons.NodeDrained, "node", t.host.GetId()), ready)
	case t.assignment.GetStandIn() && pool != "":
		return reasons.With(reasons.New(reasons.PoolComplete, "pool", pool), ready)
	}
	return reasons.With(reasons.New(reasons.OtherNodesServe, "service", t.service), ready)
}

func stopReason(t *task) *v1.Reason {
	switch state := t.report.GetState(); {
	case t.phase == stuck:
	case state == v1.ServiceState_SERVICE_STATE_DRAINED, state == v1.ServiceState_SERVICE_STATE_STOPPED:
		return reasons.New(reasons.DrainEnded)
	case state == v1.ServiceState_SERVICE_STATE_SERVING, state == v1.ServiceState_SERVICE_STATE_DRAINING:
		return reasons.New(reasons.DrainTimedOut, "timeout", reasons.Duration(effect.DrainEnds(t.host.Node, t.assignment).Sub(t.assignment.GetChangeTime().AsTime())))
	}
	return reasons.With(reasons.New(reasons.NothingToDrain), diagnosis.QuoteDetail(t.report))
}

// phaseReason returns how far a start or a drain has come, and which sessions and
// messages are left.
func phaseReason(t *task, now time.Time) *v1.Reason {
	closes := effect.DrainCloses(t.host.Node, t.assignment)
	messages := reasons.NumberOrEmpty(t.report.GetQueuedMessages())
	isTask := node.Claim(t.host.Node, t.service).GetTask()
	switch {
	case t.phase == starting:
		return t.is(reasons.ServiceStarting)
	case t.phase == stuck:
		return node.Failing(t.host.Node, t.assignment)
	case t.phase == drained:
		return t.is(reasons.ServiceDrained)
	case t.phase == queued:
		return t.is(reasons.ServiceQueued, "messages", messages)
	case now.Before(closes) && !t.report.GetRefusesClients() && !isTask:
		if t.assignment.GetAwaitedZone() != 0 {
			return t.is(reasons.DNSPending)
		}
		return t.is(reasons.ServiceDrainBegins, "until", reasons.Time(closes))
	}
	return t.is(reasons.ServiceDraining, "sessions", reasons.NumberOrEmpty(t.report.GetSessions()), "messages", messages,
		"task", reasons.Flag(isTask), "until", reasons.Time(effect.DrainEnds(t.host.Node, t.assignment)))
}

// is returns a reason that names the service and its node.
func (t *task) is(code string, args ...string) *v1.Reason {
	return reasons.New(code, append([]string{"service", t.service, "node", t.host.GetId()}, args...)...)
}
