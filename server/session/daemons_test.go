package session

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestAQueueThatChangesIsNotWrittenAtEachHeartbeat(t *testing.T) {
	daemon := func(version string, deferred uint32, admitted bool) []*v1.DaemonReport {
		return []*v1.DaemonReport{{Name: "d", Version: version, Queue: &v1.QueueSummary{Deferred: deferred}, StoreUse: &v1.StoreUse{Admitted: admitted}}}
	}
	node := &v1.Node{Daemons: daemon("1", 5, true)}
	for want, reported := range map[difference][]*v1.DaemonReport{
		diffNone: daemon("1", 5, false), diffCounts: daemon("1", 6, true), diffState: daemon("2", 5, true),
	} {
		if got := daemonsDiffer(node, &v1.Heartbeat{Daemons: reported}); got != want {
			t.Errorf("%v: %d, want %d", reported, got, want)
		}
	}
}
