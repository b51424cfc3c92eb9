package raftnode

import (
	"testing"

	storev1 "roster/proto/roster/store/v1"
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
