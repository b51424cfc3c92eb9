package retire

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"roster/cmd/internal/exit"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// members have one drained node with a held message, and two nodes that might take it.
type members struct {
	v1.NodeServiceClient
	v1.QueueServiceClient
	v1.ClusterServiceClient
	node *v1.Node
	// takes is the only target that accepts the message. asked has the targets of all moves.
	takes string
	asked []string
}

func (m *members) hold(messages uint32) {
	m.node.Daemons = []*v1.DaemonReport{{Name: "postfix", Queue: &v1.QueueSummary{Messages: messages, Held: messages}}}
	m.node.Reports = []*v1.ServiceReport{{Service: node.Outbound, State: v1.ServiceState_SERVICE_STATE_STOPPED, QueuedMessages: &messages}}
}

func (m *members) GetNode(context.Context, *v1.GetNodeRequest, ...grpc.CallOption) (*v1.GetNodeResponse, error) {
	answer := &v1.GetNodeResponse{Node: proto.CloneOf(m.node)}
	if move := node.RunningQueueMove(m.node); move != nil {
		move.Progress.State = v1.QueueMoveState_QUEUE_MOVE_STATE_FAILED
		if move.GetTo() == m.takes {
			move.Progress.State = v1.QueueMoveState_QUEUE_MOVE_STATE_DONE
			m.hold(0)
		}
	}
	return answer, nil
}

func (*members) GetStatus(context.Context, *v1.GetStatusRequest, ...grpc.CallOption) (*v1.GetStatusResponse, error) {
	return &v1.GetStatusResponse{Status: &v1.Status{}}, nil
}

func (*members) CheckStop(context.Context, *v1.CheckStopRequest, ...grpc.CallOption) (*v1.CheckStopResponse, error) {
	return &v1.CheckStopResponse{Ok: true, QueueMoves: []*v1.PossibleQueueMove{{Daemon: "postfix", To: "a"}, {Daemon: "postfix", To: "b"}}}, nil
}

func (m *members) MoveQueue(_ context.Context, r *v1.MoveQueueRequest, _ ...grpc.CallOption) (*v1.MoveQueueResponse, error) {
	m.asked = append(m.asked, r.GetTo())
	id := m.node.GetQueueMove().GetId() + 1
	m.node.QueueMove = &v1.QueueMove{Id: id, Daemon: r.GetDaemon(), To: r.GetTo(), Progress: &v1.QueueMoveProgress{State: v1.QueueMoveState_QUEUE_MOVE_STATE_RUNNING}}
	return &v1.MoveQueueResponse{Index: id}, nil
}

func TestEachRunOffersTheMailToEachNodeOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &members{node: &v1.Node{
			Id: "old", State: v1.NodeState_NODE_STATE_UP, Settings: &v1.NodeSettings{Drain: &v1.NodeDrain{}},
			Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: node.Outbound, Daemon: "postfix", LocalQueue: true}}},
		}}
		m.hold(1)
		for _, run := range []struct {
			takes string
			code  int
		}{{"", exit.Blocked}, {"b", exit.OK}} {
			m.takes, m.asked = run.takes, nil
			host := &Host{Node: "old", Nodes: m, Queues: m, Cluster: m, RequestID: func() string { return "id" }, Limit: context.WithCancel}
			err := host.AwaitEmpty(t.Context(), func(*v1.Status, []string, error) {})
			if exit.Code(err) != run.code || !slices.Equal(m.asked, []string{"a", "b"}) || len(host.Moves) != 2 {
				t.Errorf("if %q takes it: %v, after moves to %v", run.takes, err, m.asked)
			}
		}
	})
}
