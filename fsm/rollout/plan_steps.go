package rollout

import (
	"slices"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/effect"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// These steps are the same in every move. Moves share them, because reasons are
// never changed.
var (
	stepStart         = reasons.New(reasons.StepStart)
	stepReady         = reasons.New(reasons.StepReady)
	stepNoNewSessions = reasons.New(reasons.StepNoNewSessions)
	stepStopsLater    = reasons.New(reasons.StepStopsLater)
	stepStop          = reasons.New(reasons.StepStop)
	stepNewSessions   = reasons.New(reasons.StepNewSessions)
	stepRecordChanges = reasons.New(reasons.StepRecordChanges)

	revertDrain        = reasons.New(reasons.RevertDrain)
	revertStop         = reasons.New(reasons.RevertStop)
	revertUndrain      = reasons.New(reasons.RevertUndrain)
	revertRecordChange = reasons.New(reasons.RevertRecordChange)
)

// addSteps sets the steps, the timeout and the revert description of a planned move. It
// must run before the wave changes the simulated node.
func (s *simulation) addSteps(m *v1.Move) {
	n := s.node(m.GetNode())
	var restarts []*v1.Reason
	if siblings := effect.Restarts(n, m.GetService(), m.GetAction()); len(siblings) > 0 {
		restarts = []*v1.Reason{reasons.New(reasons.StepRestarts, "services", reasons.List(siblings))}
	}
	if siblings := effect.Reconnects(n, m.GetService(), m.GetAction()); len(siblings) > 0 {
		sessions, _ := sessionsOf(n, siblings)
		restarts = []*v1.Reason{reasons.New(reasons.StepReconnects, "services", reasons.List(siblings), "sessions", reasons.NumberOrEmpty(sessions))}
	}
	startLimit := node.StartLimit(node.Report(n, m.GetService()))
	switch m.GetAction() {
	case v1.Action_ACTION_START:
		m.Steps = slices.Concat([]*v1.Reason{stepStart}, restarts, []*v1.Reason{stepReady})
		m.Timeout, m.Revert = durationpb.New(startLimit), reasons.New(reasons.RevertLateStart, "timeout", reasons.Duration(startLimit))
	case v1.Action_ACTION_DRAIN:
		drain := effect.Assignment(n, node.Assignment(n, m.GetService()), m, s.view.when())
		bound := drain.GetDrainDelay().AsDuration() + drain.GetDrainTimeout().AsDuration()
		m.Steps = []*v1.Reason{stepNoNewSessions, reasons.New(reasons.StepSessionsEnd, "timeout", reasons.Duration(bound)), stepStopsLater}
		if node.Claim(n, m.GetService()).GetTask() {
			m.Steps = []*v1.Reason{reasons.New(reasons.StepSessionsEnd, "timeout", reasons.Duration(bound), "task", reasons.Flag(true)), stepStopsLater}
		}
		m.Timeout, m.Revert = durationpb.New(bound), revertDrain
	case v1.Action_ACTION_STOP:
		m.Steps, m.Revert = append([]*v1.Reason{stepStop}, restarts...), revertStop
		if len(effect.Restarts(n, m.GetService(), m.GetAction())) > 0 {
			m.Timeout = durationpb.New(startLimit)
		}
	case v1.Action_ACTION_UNDRAIN:
		m.Steps = slices.Concat([]*v1.Reason{stepNewSessions}, restarts, []*v1.Reason{stepReady})
		m.Timeout, m.Revert = durationpb.New(startLimit), revertUndrain
	case v1.Action_ACTION_CHANGE_POOL:
		m.Steps, m.Revert = []*v1.Reason{stepRecordChanges}, revertRecordChange
	}
}
