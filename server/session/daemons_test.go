package session

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestOnlyNewCountsOfAQueueAreWrittenAtOnce(t *testing.T) {
	daemon := func(version string, deferred uint32, lastError string, admitted bool) []*v1.DaemonReport {
		queue := &v1.QueueSummary{Deferred: deferred, Destinations: []*v1.QueueDestination{{LastError: lastError}}}
		return []*v1.DaemonReport{{Name: "d", Version: version, Queue: queue, StoreUse: &v1.StoreUse{Admitted: admitted}}}
	}
	node := &v1.Node{Daemons: daemon("1", 1, "a", true)}
	for _, c := range []struct {
		reported []*v1.DaemonReport
		want     difference
	}{
		{daemon("1", 1, "a", false), diffNone}, {daemon("1", 1, "b", true), diffCounts},
		{daemon("1", 50, "a", true), diffState}, {daemon("2", 1, "a", true), diffState},
	} {
		if got := daemonsDiffer(node, &v1.Heartbeat{Daemons: c.reported}); got != c.want {
			t.Errorf("%v: %d, want %d", c.reported, got, c.want)
		}
	}
}

func TestATargetHearsOnlyOfLiveNodesWhoseQueuesMoveToItsAgent(t *testing.T) {
	source := func(id, toDaemon string, node v1.NodeState, move v1.QueueMoveState) *v1.Node {
		return &v1.Node{
			Id: id, State: node, Daemons: []*v1.DaemonReport{{Name: "postfix", Handover: &v1.QueueHandover{Key: "key of " + id}}},
			QueueMove: &v1.QueueMove{Daemon: "postfix", To: "target", ToDaemon: toDaemon, Progress: &v1.QueueMoveProgress{State: move}},
		}
	}
	const up, running = v1.NodeState_NODE_STATE_UP, v1.QueueMoveState_QUEUE_MOVE_STATE_RUNNING
	got := sourcesByTarget([]*v1.Node{
		source("moves", "out", up, running), source("by-smtp", "", up, running), source("down", "out", v1.NodeState_NODE_STATE_DOWN, running),
		source("cancelled", "out", up, v1.QueueMoveState_QUEUE_MOVE_STATE_CANCELLED), {Id: "target"},
	})
	if s := got["target"]; len(got) != 1 || len(s) != 1 || s[0].GetKey() != "key of moves" || s[0].GetToDaemon() != "out" {
		t.Error(got)
	}
}
