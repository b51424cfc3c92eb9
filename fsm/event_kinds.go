package fsm

import (
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Kinds of events.
const (
	EventClusterInitialised  = "cluster.initialised"
	EventTopologyApplied     = "topology.applied"
	EventTopologyRolledBack  = "topology.rolled_back"
	EventNodeRegistered      = "node.registered"
	EventNodeUp              = "node.up"
	EventNodeSuspect         = "node.suspect"
	EventNodeDown            = "node.down"
	EventNodeUpdated         = "node.updated"
	EventNodeCordoned        = "node.cordoned"
	EventNodeUncordoned      = "node.uncordoned"
	EventNodeRemoved         = "node.removed"
	EventAssignmentStart     = "assignment.start"
	EventAssignmentDrain     = "assignment.drain"
	EventAssignmentStop      = "assignment.stop"
	EventAssignmentUndrain   = "assignment.undrain"
	EventAssignmentPool      = "assignment.pool"
	EventServiceReady        = "service.ready"
	EventServiceNotReady     = "service.not_ready"
	EventFloorReached        = "floor.reached"
	EventFloorBroken         = "floor.broken"
	EventFloorRestored       = "floor.restored"
	EventMemberAdded         = "member.added"
	EventMemberChanged       = "member.changed"
	EventMemberRemoved       = "member.removed"
	EventMemberDiverged      = "member.diverged"
	EventMemberAgrees        = "member.agrees"
	EventClusterSchema       = "cluster.schema"
	EventEpochRaised         = "epoch.raised"
	EventNodeDrain           = "node.drain"
	EventNodeUndrain         = "node.undrain"
	EventNodeDrained         = "node.drained"
	EventNodeActivated       = "node.activated"
	EventNodeObserving       = "node.observing"
	EventNodeAdopted         = "node.adopted"
	EventNodeRetried         = "node.retried"
	EventNodeAhead           = "node.ahead"
	EventNodeReplaced        = "node.replaced"
	EventNodeRenamed         = "node.renamed"
	EventNodeConfirmed       = "node.confirmed"
	EventNodeFrozen          = "node.frozen"
	EventNodeUnfrozen        = "node.unfrozen"
	EventNodeNotice          = "node.notice"
	EventQueueMove           = "queue.move"
	EventQueueMoved          = "queue.moved"
	EventQueueMoveFailed     = "queue.move_failed"
	EventQueueMoveCancelled  = "queue.move_cancelled"
	EventAgentRefused        = "agent.refused"
	EventAssignmentStandIn   = "assignment.stand_in"
	EventAssignmentReturned  = "assignment.returned"
	EventAssignmentRemoved   = "assignment.removed"
	EventFreezeCreated       = "freeze.created"
	EventFreezeEnded         = "freeze.ended"
	EventFreezeExpired       = "freeze.expired"
	EventSafeModeEntered     = "safe_mode.entered"
	EventSafeModeChanged     = "safe_mode.changed"
	EventSafeModeExited      = "safe_mode.exited"
	EventSafeModeOverridden  = "safe_mode.overridden"
	EventPlanApproved        = "plan.approved"
	EventPlanRejected        = "plan.rejected"
	EventRolloutSettled      = "rollout.settled"
	EventRolloutPaused       = "rollout.paused"
	EventRolloutResumed      = "rollout.resumed"
	EventRolloutAborted      = "rollout.aborted"
	EventBelowFloorAllowed   = "rollout.below_floor_allowed"
	EventCanaryPassed        = "canary.passed"
	EventPoolGrows           = "pool.grows"
	EventPoolShrinks         = "pool.shrinks"
	EventPoolLimited         = "pool.limited"
	EventCanaryFailed        = "canary.failed"
	EventAuthorityCreated    = "authority.created"
	EventAuthorityAdded      = "authority.added"
	EventAuthorityIssues     = "authority.issues"
	EventAuthorityReplaced   = "authority.replaced"
	EventAuthorityChanged    = "authority.changed"
	EventAuthorityExported   = "authority.exported"
	EventTokenCreated        = "token.created"
	EventTokenRevoked        = "token.revoked"
	EventRendererForgotten   = "renderer.forgotten"
	eventVerifierForgotten   = "verifier.forgotten"
	eventHostTrusted         = "host.trusted"
	eventItemsAccepted       = "doctor.accepted"
	eventItemsWithdrawn      = "doctor.withdrawn"
	EventTokenUsed           = "token.used"
	EventTokenRefused        = "token.refused"
	EventCertificateExpiring = "certificate.expiring"
	EventCertificateRenewed  = "certificate.renewed"
	EventCertificateRevoked  = "certificate.revoked"
)

// Kinds of the events of a maintenance.
const (
	EventMaintenanceStarted  = "maintenance.started"
	EventMaintenanceGranted  = "maintenance.granted"
	EventMaintenanceUndo     = "maintenance.undo"
	EventMaintenanceNodeDone = "maintenance.node_done"
	EventMaintenanceStopped  = "maintenance.stopped"
	EventMaintenanceResumed  = "maintenance.resumed"
	EventMaintenanceAborted  = "maintenance.aborted"
	EventMaintenanceDone     = "maintenance.done"
)

// Kinds of the events about the users of Dovecot.
const (
	EventUsersRegrouped = "users.regrouped"
	EventUsersMoved     = "users.moved"
	EventFenceOrdered   = "fence.ordered"
	EventFenceDone      = "fence.done"
	EventFenceFailed    = "fence.failed"
	EventFenceConfirmed = "fence.confirmed"
)

// Kinds of the events that NoteIncident records.
const (
	eventIncidentBegan    = "incident.began"
	eventIncidentWorsened = "incident.worsened"
	eventIncidentChanged  = "incident.changed"
	eventIncidentEnded    = "incident.ended"
)

// Kinds of the events that NoteSessions records.
const (
	EventSessionsRebalancing = "sessions.rebalancing"
	EventSessionsRebalanced  = "sessions.rebalanced"
	EventSessionsStopped     = "sessions.stopped"
)

// Kinds of the events that NoteAccess records.
const (
	EventSnapshotSaved = "snapshot.saved"
	EventUserCreated   = "user.created"
	EventAccessRefused = "access.refused"
	EventTokenRepeated = "token.repeated"
)

// EventKinds lists every kind.
func EventKinds() []string {
	return append(reasons.EventKinds(),
		EventFreezeCreated,
		EventFreezeEnded,
		EventFreezeExpired,
		EventSafeModeEntered,
		EventSafeModeChanged,
		EventSafeModeExited,
		EventSafeModeOverridden,
		EventPlanApproved,
		EventPlanRejected,
	)
}

// operatorEvents are the kinds of events that are caused only by an operator's command or by a
// change of the members.
var operatorEvents = map[string]bool{
	EventClusterInitialised: true, EventClusterSchema: true, EventEpochRaised: true,
	EventMemberAdded: true, EventMemberChanged: true, EventMemberRemoved: true,
	EventTopologyApplied: true, EventTopologyRolledBack: true,
	EventNodeCordoned: true, EventNodeUncordoned: true, EventNodeRemoved: true, EventNodeDrain: true, EventNodeUndrain: true,
	EventNodeActivated: true, EventNodeObserving: true, EventNodeAdopted: true, EventNodeRetried: true, EventNodeReplaced: true,
	EventFreezeCreated: true, EventFreezeEnded: true, EventSafeModeExited: true, EventSafeModeOverridden: true,
	EventPlanApproved: true, EventPlanRejected: true, EventCertificateRevoked: true, EventSnapshotSaved: true, EventUserCreated: true,
	EventAuthorityCreated: true, EventAuthorityAdded: true, EventAuthorityIssues: true, EventAuthorityReplaced: true,
	EventAuthorityChanged: true, EventAuthorityExported: true, EventTokenCreated: true, EventTokenRevoked: true, EventTokenUsed: true,
	EventRendererForgotten: true, eventVerifierForgotten: true, eventItemsAccepted: true, eventItemsWithdrawn: true,
	EventRolloutPaused: true, EventRolloutResumed: true, EventRolloutAborted: true, EventBelowFloorAllowed: true, EventFenceConfirmed: true,
	EventTokenRepeated: true, EventMaintenanceStarted: true, EventMaintenanceResumed: true, EventMaintenanceAborted: true, EventQueueMove: true, EventQueueMoveCancelled: true,
}

// byOperator reports whether an event is about an operator's action. Agents cause
// EventNodeUpdated too, but their events have the argument "claims".
func byOperator(e *v1.Event) bool {
	return operatorEvents[e.GetKind()] || e.GetKind() == EventNodeUpdated && e.GetMessage().GetArgs()["claims"] == ""
}
