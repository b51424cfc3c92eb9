package raftnode

import (
	"testing"
	"time"

	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// In the log, a command that a member cannot read would stop that member.
func TestACommandThatSomeMemberCannotReadIsNotWritten(t *testing.T) {
	drain := &storev1.Command{Command: &storev1.Command_DrainNode{DrainNode: &storev1.DrainNode{}}}
	cordon := &storev1.Command{Command: &storev1.Command_CordonNode{CordonNode: &storev1.CordonNode{}}}
	no := &storev1.Result{Refusal: &storev1.Refusal{Code: 9}}
	refused, rest := splitRefused([]*storev1.Envelope{{Command: cordon}, {Command: drain}, {Command: cordon}}, func(c *storev1.Command) *storev1.Result {
		if c.GetDrainNode() != nil {
			return no
		}
		return nil
	})
	if len(rest) != 2 || rest[0].GetCommand() != cordon || rest[1].GetCommand() != cordon {
		t.Fatalf("written are %v", rest)
	}
	first, last := &storev1.Result{Index: 7}, &storev1.Result{Index: 8}
	if got := merge(refused, []*storev1.Result{first, last}); got[0] != first || got[1] != no || got[2] != last {
		t.Errorf("results: %v", got)
	}
}

// An operator who tries a new version may need a restore or a recovery meanwhile.
func TestANewHistoryKeepsTheSchema(t *testing.T) {
	member := func(id string, schema uint32) *v1.Member {
		return &v1.Member{Id: id, Name: id, RaftAddress: id + ":1", Address: id + ":2", MaxSchema: schema}
	}
	for _, self := range []string{"a", "b", "restored"} {
		machine := fsm.New()
		first := firstCommands(Identity{ClusterID: "c", ClusterName: "mail", Epoch: 1}, member("b", 1))
		_, err := applyOffline(machine, 1, "c", time.Now(), append(first, &storev1.Envelope{Command: fsm.Command(&storev1.PutMember{Member: member("a", 2)})}))
		must(t, err)
		_, err = beginHistory(machine, 1, member(self, fsm.Schema), 2, "a test", time.Now())
		must(t, err)
		if s := machine.State(); s.Cluster().GetSchema() != 1 || len(s.Members()) != 1 {
			t.Errorf("with %s: schema %d and the members %v", self, s.Cluster().GetSchema(), s.Members())
		}
	}
}
