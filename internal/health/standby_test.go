package health

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

func TestOnlyTheBestNodeSendsPush(t *testing.T) {
	node := func(id string) *v1.Node {
		return &v1.Node{
			Id: id, State: v1.NodeState_NODE_STATE_UP,
			Claims:      &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "push", Storage: "sql", Task: true}}},
			Assignments: []*v1.Assignment{{Service: "push", Wanted: v1.Wanted_WANTED_SERVING}},
			Reports:     []*v1.ServiceReport{{Service: "push", State: v1.ServiceState_SERVICE_STATE_SERVING}},
		}
	}
	for name, c := range map[string]struct {
		change  func(a, b *v1.Node)
		standby string
	}{
		"both send":           {func(_, _ *v1.Node) {}, "b"},
		"b is newer":          {func(_, b *v1.Node) { b.Assignments[0].ChangeTime = &timestamppb.Timestamp{Seconds: 1} }, "a"},
		"a stands in":         {func(a, _ *v1.Node) { a.Assignments[0].StandIn = true }, "a"},
		"a is drained":        {func(a, _ *v1.Node) { a.Settings = &v1.NodeSettings{Drain: &v1.NodeDrain{}} }, "a"},
		"a is sick":           {func(a, b *v1.Node) { a.Reports[0].CheckFailed, b.Assignments[0].StandIn = true, true }, "a"},
		"both are sick":       {func(a, b *v1.Node) { a.Reports[0].CheckFailed, b.Reports[0].CheckFailed = true, true }, "b"},
		"a starts":            {func(a, _ *v1.Node) { a.Reports[0].State = v1.ServiceState_SERVICE_STATE_STARTING }, ""},
		"a is on standby":     {func(a, _ *v1.Node) { a.Reports[0].Standby = true }, ""},
		"a is down":           {func(a, _ *v1.Node) { a.State = v1.NodeState_NODE_STATE_DOWN }, ""},
		"a is restored":       {func(a, _ *v1.Node) { a.Unconfirmed = true }, ""},
		"a drains":            {func(a, _ *v1.Node) { a.Assignments[0].Wanted = v1.Wanted_WANTED_DRAINING }, ""},
		"b cannot start":      {func(_, b *v1.Node) { b.Reports[0].State = v1.ServiceState_SERVICE_STATE_FAILING }, ""},
		"two stores":          {func(a, _ *v1.Node) { a.Claims.Services[0].Storage = "other" }, ""},
		"an own service of b": {func(_, b *v1.Node) { b.Claims.Services[0].Task = false }, ""},
	} {
		nodes, standby := []*v1.Node{node("a"), node("b")}, ""
		c.change(nodes[0], nodes[1])
		for _, n := range nodes {
			if StandbyTasks(n, func() []*v1.Node { return PushSenders(nodes) }) != nil {
				standby += n.GetId()
			}
		}
		if standby != c.standby {
			t.Errorf("%s: %q is on standby, want %q", name, standby, c.standby)
		}
	}
}

func TestPushGetsTheTimeOfAStartWhenItLeavesItsStandby(t *testing.T) {
	left, policy := time.Unix(1e9, 0), &v1.Policy{DownAfter: durationpb.New(10 * time.Second)}
	for task, want := range map[bool]time.Duration{true: node.StartDeadline, false: 10 * time.Second} {
		n := &v1.Node{
			Claims:      &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "push", Task: task}}},
			Assignments: []*v1.Assignment{{Service: "push", Wanted: v1.Wanted_WANTED_SERVING, UnreadyTime: timestamppb.New(left)}},
			Reports:     []*v1.ServiceReport{{Service: "push", State: v1.ServiceState_SERVICE_STATE_STARTING}},
		}
		if got := LostAt(n, "push", policy, left).Sub(left); got != want {
			t.Errorf("task %t: lost after %s, want %s", task, got, want)
		}
	}
}
