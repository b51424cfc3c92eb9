package rpcerror

import (
	"roster/client"
	"roster/internal/consent"
)

// Reason is a machine-readable error code. Reasons are part of the API: new reasons may
// be added, but existing reasons never change. docs/reference/api.md lists them.
type Reason string

// These are the reasons for errors outside the state machine. Package fsm returns further
// reasons. Both packages use the same string for the same meaning.
const (
	// NoLeader means that the members have no leader, and that nothing was done.
	NoLeader Reason = client.NoLeader
	// NotLeader means that the called member is not the leader, is stopping, or lags.
	NotLeader Reason = "NOT_LEADER"
	// NoQuorum means that the quorum is lost, or that the change would lose it.
	NoQuorum Reason = "NO_QUORUM"
	// UnknownOutcome means that the change may or may not have been made.
	UnknownOutcome Reason = "UNKNOWN_OUTCOME"
	// Deadline means that the caller's deadline has passed.
	Deadline Reason = "DEADLINE"

	// InvalidArgument means that the request is wrong, and will always fail.
	InvalidArgument Reason = "INVALID"
	// BadTopology means that the file is wrong. The message has the line and the
	// column.
	BadTopology Reason = "BAD_TOPOLOGY"
	// Conflict means that the rules of the topology contradict each other.
	Conflict Reason = consent.Impossible
	// Shortage means that the topology needs more nodes than are available now.
	Shortage Reason = consent.Shortage
	// NeedsAllowStop means that the change would stop services and needs --allow-stop.
	NeedsAllowStop Reason = consent.NeedsAllowStop
	// NeedsAllowEnd means that the change would end a service or the zone, which --allow-end must name.
	NeedsAllowEnd Reason = consent.NeedsAllowEnd
	// NeedsAllowBelowFloor means that some service would be below its floor during the
	// change.
	NeedsAllowBelowFloor Reason = consent.NeedsAllowBelowFloor
	// Survives means that the topology would not survive the losses that it promises
	// to survive.
	Survives Reason = consent.Survives
	// NotFound means that the named object does not exist.
	NotFound Reason = "NOT_FOUND"
	// NoTopology means that no topology was applied yet.
	NoTopology Reason = "NO_TOPOLOGY"
	// StaleBasis means that the data behind a plan has changed.
	StaleBasis Reason = "STALE_BASIS"
	// StalePlan means that the named plan is not proposed any more.
	StalePlan Reason = "STALE_PLAN"
	// NotAsked means that the plan cannot be approved or rejected, since its policy is off.
	NotAsked Reason = "NOT_ASKED"
	// RequestIDReused means that the request id was already used for another request.
	RequestIDReused Reason = "REQUEST_ID_REUSED"
	// Compacted means that the requested data is not stored any more.
	Compacted Reason = "COMPACTED"

	// WrongCluster means that the call is for another cluster.
	WrongCluster Reason = "WRONG_CLUSTER"
	// NoAuthority means that the cluster's certificates come from an external authority.
	NoAuthority Reason = "NO_AUTHORITY"
	// Replacing means that a rotation of the authority cannot start because another is in
	// progress, or cannot be advanced because none is in progress.
	Replacing Reason = "REPLACING"
	// Unauthenticated means that the caller's identity is not known.
	Unauthenticated Reason = "UNAUTHENTICATED"
	// Revoked means that the caller's certificate was revoked.
	Revoked Reason = "REVOKED"
	// WrongRole means that the caller's role may not call this method.
	WrongRole Reason = "WRONG_ROLE"
	// WrongNode means that an agent tried to act for another node than its own.
	WrongNode Reason = "WRONG_NODE"

	// Ahead means that an agent knows a newer history than the cluster has.
	Ahead Reason = "AHEAD"
	// NodeTaken means that another running agent or process uses this name.
	NodeTaken Reason = "NODE_TAKEN"
	// NodeRemoved means that the node was removed.
	NodeRemoved Reason = "NODE_REMOVED"
	// Replaced means that the agent has opened a newer session.
	Replaced Reason = "REPLACED"
	// SlowReader means that the other side did not read in time.
	SlowReader Reason = "SLOW_READER"
	// Busy means that the member has too many calls or queries of this kind at the
	// moment.
	Busy Reason = "BUSY"
	// Silent means that the other side of a session has sent nothing for too long.
	Silent Reason = "SILENT"

	// OldLeader means that the leader's version cannot answer the call.
	OldLeader Reason = "OLD_LEADER"

	// Internal means that Roster itself has a fault.
	Internal Reason = "INTERNAL"
)
