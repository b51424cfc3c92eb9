package rpc

import (
	"slices"
	"testing"

	"roster/client"
	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func withLocalMailboxes(l *testAPI, id string) {
	claims := fixture.Claims("imap", "pop3")
	claims.Services[1].Storage = node.Local
	l.log.RegisterAs(id, fixture.Instance(id), claims)
}

func TestTheRemovalOfAHostIsCheckedBeforeItsDrain(t *testing.T) {
	for name, c := range map[string]struct {
		node             string
		change           func(*testAPI)
		against, warning string
	}{
		"a host without a member":  {node: "n-3", change: func(l *testAPI) { l.members.silent = []string{"id-1"} }},
		"two members are left":     {node: "n-1", change: func(*testAPI) {}, warning: reasons.FewMembersLeft},
		"one of two members":       {node: "n-1", change: func(l *testAPI) { l.members.voting = []string{"id-1", "id-2"} }, warning: reasons.FewMembersLeft},
		"another member is silent": {node: "n-1", change: func(l *testAPI) { l.members.silent = []string{"id-3"} }, against: reasons.QuorumNeedsMember},
		"the only member":          {node: "n-1", change: func(l *testAPI) { l.members.voting = []string{"id-1"} }, against: reasons.QuorumNeedsMember},
		"another member's host is drained": {
			node: "n-1", change: func(l *testAPI) { l.log.Must(fsm.Command(&storev1.DrainNode{Id: "n-2", Drained: true})) }, against: reasons.QuorumNeedsMember,
		},
		"mailboxes that it does not serve": {node: "n-3", change: func(l *testAPI) { withLocalMailboxes(l, "n-3") }, against: reasons.HostHasMailboxes},
		"a floor needs it":                 {node: "n-3", change: func(l *testAPI) { l.log.Remove("n-2") }, against: reasons.StopBreaksFloor},
		"it is down with services": {
			node: "n-3", change: func(l *testAPI) { l.log.SetState("n-3", v1.NodeState_NODE_STATE_DOWN) }, against: reasons.NodeDown,
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := threeByThree(t)
			c.change(l)
			answer, err := l.nodes().CheckStop(t.Context(), &v1.CheckStopRequest{Nodes: []string{c.node}, Remove: true})
			l.must(err)
			has := func(all []*v1.Reason, code string) bool {
				return code == "" || slices.Contains(slice.Map(all, (*v1.Reason).GetCode), code)
			}
			if answer.GetOk() != (c.against == "") || !has(answer.GetReasons(), c.against) || !has(answer.GetWarnings(), c.warning) {
				t.Errorf("ok %v: %q, with the warnings %q", answer.GetOk(), reasons.Keys(answer.GetReasons()), reasons.Keys(answer.GetWarnings()))
			}
		})
	}
}

func TestANodeThatIsUpIsRemovedOnlyIfNothingIsLost(t *testing.T) {
	l := serve(t)
	l.log.Register("n-1", "imap")
	withLocalMailboxes(l, "n-2")
	remove := func(id, refusal string) {
		t.Helper()
		_, err := l.nodes().RemoveNode(t.Context(), &v1.RemoveNodeRequest{RequestId: l.RequestID(), Id: id, Drained: true})
		if isGone := l.log.Machine.State().Node(id) == nil; client.Reason(err) != refusal || isGone != (refusal == "") {
			t.Fatalf("%s: %v, want %q", id, err, refusal)
		}
	}
	remove("n-1", reasons.HostNotEmpty)
	for _, id := range []string{"n-1", "n-2"} {
		l.log.Must(fsm.Command(&storev1.DrainNode{Id: id, Drained: true, AllowStop: true}))
		l.log.Obey(id)
	}
	remove("n-2", reasons.HostHasMailboxes)
	remove("n-1", "")
}
