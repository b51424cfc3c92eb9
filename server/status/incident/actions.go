package incident

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/client/identity"
	"roster/fsm"
	"roster/internal/explain"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
)

// This file chooses the ordinary events that a timeline shows.

// orders are the commands of operators that can cause, hold or end an incident.
var orders = []string{
	fsm.EventTopologyApplied, fsm.EventTopologyRolledBack, fsm.EventRolloutPaused, fsm.EventRolloutResumed, fsm.EventRolloutAborted,
	fsm.EventNodeDrain, fsm.EventNodeUndrain, fsm.EventNodeCordoned, fsm.EventNodeUncordoned, fsm.EventNodeActivated, fsm.EventNodeAdopted,
	fsm.EventNodeRetried, fsm.EventNodeReplaced, fsm.EventNodeRemoved, fsm.EventFenceConfirmed, fsm.EventQueueMove,
	fsm.EventFreezeCreated, fsm.EventFreezeEnded, fsm.EventSafeModeOverridden, fsm.EventPlanApproved, fsm.EventPlanRejected,
	fsm.EventMaintenanceStarted, fsm.EventMaintenanceResumed, fsm.EventMaintenanceAborted,
	fsm.EventMemberRemoved, fsm.EventRendererForgotten,
}

// reactions are what Roster does about a failure.
var reactions = []string{
	fsm.EventFenceDone, fsm.EventFenceFailed, fsm.EventSafeModeEntered, fsm.EventSafeModeExited, fsm.EventCanaryFailed,
	fsm.EventMaintenanceUndo, fsm.EventMaintenanceStopped, fsm.EventTopologyRolledBack, fsm.EventFreezeExpired,
}

// progress shows how far planned work is.
var progress = []string{fsm.EventMaintenanceGranted, fsm.EventMaintenanceNodeDone, fsm.EventMaintenanceStopped}

// queueResults say where the queued mail of a node is now.
var queueResults = []string{fsm.EventQueueMoved, fsm.EventQueueMoveFailed}

// actions returns what operators and Roster did, and when nodes came back. events has the oldest first.
func actions(i *v1.Incident, events []*v1.Event) (all []step) {
	standIns := map[string]bool{}
	undrained := map[string]time.Time{} // when a maintenance gave each node back
	for _, e := range events {
		if e.GetKind() == fsm.EventNodeUndrain && byMember(e) {
			undrained[e.GetNode()] = e.GetTime().AsTime()
		}
		returns := e.GetKind() == fsm.EventAssignmentStart && e.GetTime().AsTime().Sub(undrained[e.GetNode()]) <= sameStep
		s := newStep(e.GetTime(), reasons.Event(e))
		isOwn := slices.Contains(i.GetNodes(), e.GetNode())
		// Roster may react before the next status shows the fault.
		early := i.GetStartTime().AsTime().Sub(e.GetTime().AsTime())
		reacts := slices.Contains(reactions, e.GetKind()) || e.GetKind() == fsm.EventAssignmentStandIn
		reactsEarly := reacts && early < 2*time.Second
		switch kind := e.GetKind(); {
		case slices.Contains(orders, kind) && !byMember(e):
			s.Actor, s.importance = e.GetActor(), minorIf(!isOwn)
		case early > 0 && !reactsEarly:
			continue
		case i.GetKind() == Planned && slices.Contains(progress, kind):
			s.Automatic, s.importance = true, minorIf(kind == fsm.EventMaintenanceGranted)
		case slices.Contains(queueResults, kind) && (isOwn || i.GetKind() == Planned):
			s.Automatic = true
		case isOwn && kind == fsm.EventNodeDrained:
			s.Automatic = true
		case isOwn && kind == fsm.EventNodeUp:
			s.importance = minor // it may only have changed its member
			if wasSilent(i, e.GetNode()) {
				s.importance = repair
			}
		case isOwn && kind == fsm.EventNodeNotice && tellsAnAction(e.GetReason()):
			s.Message = reasons.With(reasons.New(reasons.AgentWarns, "warning", e.GetReason().GetArgs()["warning"], "nodes", e.GetNode()), e.GetReason().GetDetails()...)
			s.Automatic = true
		case i.GetKind() == Planned:
			continue
		case reactsTo(i, e):
			s.Automatic = true
		case replaces(i, e), startsNear(i, e) && !returns:
			standIns[e.GetNode()+" "+e.GetService()] = true
			s.Message = reasons.New(reasons.IncidentStandIn, "nodes", e.GetNode(), "services", e.GetService(),
				"stand_in", reasons.Flag(kind == fsm.EventAssignmentStandIn))
			s.Automatic, s.importance = true, repairIf(replaces(i, e) || kind == fsm.EventAssignmentStandIn)
		case kind == fsm.EventServiceReady && (isOwn || standIns[e.GetNode()+" "+e.GetService()]):
			delete(standIns, e.GetNode()+" "+e.GetService())
			s.Message = reasons.New(reasons.IncidentReady, "nodes", e.GetNode(), "services", e.GetService(), "again", reasons.Flag(isOwn))
			s.importance = repairIf(isOwn)
		default:
			continue
		}
		all = appendStep(all, s)
	}
	// First the services of each node, and then the nodes with the same services. So no step names a service
	// on a node that does not have it.
	return merged(merged(all, "nodes", "services"), "services", "nodes")
}

// tellsAnAction reports whether a notice is about something that an agent has done, such as the replacement of a process.
func tellsAnAction(notice *v1.Reason) bool {
	return notice.GetCode() == reasons.AgentWarns && notice.GetArgs()["since"] != ""
}

func minorIf(is bool) importance {
	if is {
		return minor
	}
	return usual
}

func repairIf(is bool) importance {
	if is {
		return repair
	}
	return usual
}

func wasSilent(i *v1.Incident, node string) bool {
	return slices.ContainsFunc(i.GetCauses(), func(cause *v1.Reason) bool {
		return isSilence(cause) && slices.Contains(explain.Nodes(cause), node)
	})
}

func byMember(e *v1.Event) bool {
	who, err := identity.Parse(e.GetActor())
	return err == nil && who.Role == identity.Member
}

// reactsTo reports whether an event is something that Roster did about an incident.
func reactsTo(i *v1.Incident, e *v1.Event) bool {
	if !slices.Contains(reactions, e.GetKind()) {
		return false
	}
	if e.GetNode() != "" {
		return slices.Contains(i.GetNodes(), e.GetNode())
	}
	return nearAChange(i, e)
}

// nearAChange reports whether the effect of an incident changed at about the time of an event.
func nearAChange(i *v1.Incident, e *v1.Event) bool {
	isNear := func(at *timestamppb.Timestamp) bool { return at.AsTime().Sub(e.GetTime().AsTime()).Abs() < together }
	return slices.ContainsFunc(i.GetPeriods(), func(p *v1.IncidentPeriod) bool { return isNear(p.GetStartTime()) || isNear(p.GetEndTime()) })
}

func isStart(e *v1.Event) bool {
	return e.GetKind() == fsm.EventAssignmentStandIn || e.GetKind() == fsm.EventAssignmentStart
}

// replaces reports whether an event starts a service in the place of a node of an incident.
func replaces(i *v1.Incident, e *v1.Event) bool {
	if !isStart(e) {
		return false
	}
	for _, why := range explain.WithDetails(e.GetReason()) {
		isReplaced := func(node string) bool { return node != e.GetNode() && slices.Contains(i.GetNodes(), node) }
		if slices.ContainsFunc(explain.Values(why, "node", "nodes", "missing"), isReplaced) {
			return true
		}
	}
	return false
}

// startsNear reports whether an event starts an affected service at about the time at which the effect changed.
// Such a start probably belongs to the incident, although its reason does not say so.
func startsNear(i *v1.Incident, e *v1.Event) bool {
	return isStart(e) && slices.Contains(explain.Services(i.GetEffect()), e.GetService()) && nearAChange(i, e)
}

// appendStep adds a step. The same action of several agents is one step, at the time of the first.
func appendStep(all []step, s step) []step {
	for _, earlier := range all {
		a, b := earlier.GetMessage(), s.GetMessage()
		if explain.Is(b, reasons.AgentWarns) && a.GetArgs()["warning"] == b.GetArgs()["warning"] {
			earlier.Message = withNames(a, b, "nodes")
			return all
		}
	}
	return append(all, s)
}

// merged makes one step of the services that start or become ready together, at the time of the last. It joins
// only steps that are equal in the argument same, and lists all their values of the argument other.
func merged(all []step, same, other string) (kept []step) {
	for _, s := range all {
		b := s.GetMessage()
		at := slices.IndexFunc(kept, func(earlier step) bool {
			a := earlier.GetMessage()
			isAlike := a.GetCode() == b.GetCode() && a.GetArgs()["again"] == b.GetArgs()["again"] && a.GetArgs()[same] == b.GetArgs()[same]
			return isAlike && s.began.Sub(earlier.began) <= sameStep
		})
		if at < 0 || !explain.Is(b, reasons.IncidentStandIn, reasons.IncidentReady) {
			kept = append(kept, s)
			continue
		}
		kept[at].Message = withNames(kept[at].GetMessage(), b, other)
		kept[at].Time = timestamppb.New(moment.Later(kept[at].GetTime().AsTime(), s.GetTime().AsTime()))
	}
	return kept
}
