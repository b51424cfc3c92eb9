package session

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// difference is how much a report differs from another one. Small differences are written
// less often, since each report is a log entry.
type difference uint8

const (
	// diffNone means that no write is needed.
	diffNone difference = iota
	// diffCounts means that only counts of sessions and messages differ, for services that do
	// not drain.
	diffCounts
	// diffTexts means that the texts of probes or drivers differ, or the counts of a
	// draining service. Those counts are written more often than diffCounts, because an
	// operator may be watching the drain.
	diffTexts
	// diffState means that a state has changed, for example that of a service.
	diffState
)

// every returns the minimum number of heartbeats between two writes for this difference.
func (n difference) every() int {
	switch n {
	case diffCounts:
		return 3 * textsEvery
	case diffTexts:
		return textsEvery
	}
	return 0
}

// compare returns how much two reports of a service differ, apart from their texts. The
// first report may be nil.
func compare(known, r *v1.ServiceReport) difference {
	same := func(a, b *uint32) bool { return a == nil && b == nil || a != nil && b != nil && *a == *b }
	switch {
	case known == nil, !known.SameState(r), !slices.EqualFunc(known.GetNotices(), r.GetNotices(), node.SameNotice):
		return diffState
	case same(known.Sessions, r.Sessions) && same(known.QueuedMessages, r.QueuedMessages):
		return diffNone
	case beginsAfterDrain(known, r):
		return diffState
	case r.GetState() == v1.ServiceState_SERVICE_STATE_DRAINING:
		return diffTexts
	case farApart(known.Sessions, r.Sessions), farApart(known.QueuedMessages, r.QueuedMessages):
		return diffCounts
	}
	return diffNone
}

// beginsAfterDrain reports whether a stopped service has begun a delivery. A drained Stalwart still takes
// mail from its queue now and then, and its host must not be told that it may stop meanwhile.
func beginsAfterDrain(known, r *v1.ServiceReport) bool {
	isStopped := r.GetService() == node.Outbound && r.GetState() == v1.ServiceState_SERVICE_STATE_STOPPED
	return isStopped && known.GetSessions() == 0 && r.GetSessions() > 0
}

// farApart reports whether one count is more than twice the other, or only one of
// them is 0 or unknown. So a count that grows to a million is written 20 times.
func farApart(a, b *uint32) bool {
	if a == nil || b == nil {
		return (a == nil) != (b == nil)
	}
	return max(*a, *b)/2 > min(*a, *b) || (*a == 0) != (*b == 0)
}

// differenceOf returns how much a heartbeat differs from the record of its node.
func differenceOf(n *v1.Node, beat *v1.Heartbeat) difference {
	if n.GetReportedGeneration() != beat.GetGeneration() || len(n.GetReports()) != len(beat.GetReports()) || heldBack(n, beat) {
		return diffState
	}
	most := daemonsDiffer(n, beat)
	if !fsm.Reported(n, beat.GetGeneration(), beat.GetReports()) {
		most = max(most, diffTexts)
	}
	for _, r := range beat.GetReports() {
		most = max(most, compare(node.Report(n, r.GetService()), r))
	}
	return most
}

// heldBack reports whether the heartbeat changes a condition that keeps the agent from
// following its set: a freeze file, or being ahead of the cluster. It is also true while
// the node is unconfirmed after a restore.
func heldBack(record *v1.Node, beat *v1.Heartbeat) bool {
	return record.GetUnconfirmed() || record.GetHostFreeze() != beat.GetHostFreeze() || !proto.Equal(record.GetAhead(), ahead(beat))
}

// ahead returns the version of the agent's set if the agent is ahead of the cluster.
// Otherwise it returns nil.
func ahead(beat *v1.Heartbeat) *v1.SetVersion {
	if !beat.GetAhead() {
		return nil
	}
	return &v1.SetVersion{Epoch: beat.GetEpoch(), Generation: beat.GetGeneration()}
}
