package view

import (
	"strings"
	"testing"

	"roster/internal/health"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAFailedMoveDoesNotHideUnconfirmedMessages(t *testing.T) {
	n := &v1.Node{
		Id: "mail-3", State: v1.NodeState_NODE_STATE_UP,
		Daemons:   []*v1.DaemonReport{{Name: "postfix", Queue: &v1.QueueSummary{Unconfirmed: []*v1.QueueStay{{Cause: "unconfirmed", Detail: "mail-2", Messages: 4}}}}},
		QueueMove: &v1.QueueMove{Daemon: "postfix", To: "mail-1", Progress: &v1.QueueMoveProgress{State: v1.QueueMoveState_QUEUE_MOVE_STATE_FAILED}},
	}
	if got := queueDetail(n, "postfix"); !strings.Contains(got, QueueMove(n)) || !strings.Contains(got, reasons.Text(health.UnconfirmedMessages(n)[0])) {
		t.Error(got)
	}
}
