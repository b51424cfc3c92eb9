package dev

import (
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/client"
	"roster/integration/rig/fakemember"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
)

func TestAFirstTopologyThatTooFewNodesFillIsAppliedAgainOnlyIfANodeWasMissed(t *testing.T) {
	nodes := func(state v1.NodeState, changed int64) *v1.ListNodesResponse {
		return &v1.ListNodesResponse{Nodes: []*v1.Node{
			{Id: "node-1", State: v1.NodeState_NODE_STATE_UP, StateChangeTime: &timestamppb.Timestamp{Seconds: 1}},
			{Id: "node-2", State: state, StateChangeTime: &timestamppb.Timestamp{Seconds: changed}},
		}}
	}
	up, suspect := v1.NodeState_NODE_STATE_UP, v1.NodeState_NODE_STATE_SUSPECT
	for name, c := range map[string]struct {
		after *v1.ListNodesResponse // what the members list after the refusal
		again bool
	}{
		"both were up all the time": {nodes(up, 1), false},
		"one is suspect":            {nodes(suspect, 2), true},
		"one was suspect":           {nodes(up, 3), true},
	} {
		t.Run(name, func(t *testing.T) {
			member := fakemember.Start(t)
			api, err := client.New(client.Config{Members: []string{member.Address}})
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = api.Close() }()
			member.Answer("ListNodes", nodes(up, 1), c.after, nodes(up, 4))
			member.Refuse("ApplyTopology", codes.FailedPrecondition, string(rpcerror.Shortage), "there are too few nodes for this topology")
			member.Add("ApplyTopology", &v1.ApplyTopologyResponse{})
			err = Session{Timeout: time.Minute}.apply(t.Context(), api, 2)
			if c.again != (err == nil) || !c.again && client.Reason(err) != string(rpcerror.Shortage) {
				t.Errorf("the result is %v after %d calls", err, len(member.Calls("ApplyTopology")))
			}
		})
	}
}
