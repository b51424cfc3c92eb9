package fsm

import (
	"testing"

	"roster/fsm/schema"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestAMoveWithConsentNeedsBothAgentsToKnowIt(t *testing.T) {
	for _, c := range []struct {
		schema, from, to uint32
		refusal, nodes   string
	}{
		{schema.Fifth, 5, 5, "", ""},
		{schema.Fifth, 4, 5, reasons.AgentsTooOld, "node-1"},
		{schema.Fifth, 5, 4, reasons.AgentsTooOld, "node-2"},
		{schema.Fourth, 5, 5, reasons.SchemaNotRead, ""},
	} {
		for _, move := range []*storev1.MoveQueue{{AllowOtherTls: true}, {AllowOtherTransport: true}} {
			b := withQueueToMove(t, c.schema, map[string]uint32{"node-1": c.from, "node-2": c.to, "node-3": 4})
			move.Id, move.To = "node-1", "node-2"
			plain := &storev1.MoveQueue{Id: "node-1", To: "node-2"}
			if refusal := b.m.State().RefuseNewerSchema(Command(plain)); refusal != nil {
				t.Errorf("%+v: a move without consent is refused: %v", c, refusal)
			}
			why := b.m.State().RefuseNewerSchema(Command(move)).GetRefusal().GetReason()
			if why.GetCode() != c.refusal || why.GetArgs()["nodes"] != c.nodes {
				t.Errorf("%+v: %v", c, why)
			}
			if c.refusal != "" {
				continue
			}
			b.mustDo(move)
			b.mustDo(move)
			got := b.m.State().Node("node-1").GetQueueMove()
			if got.GetAllowOtherTls() != move.GetAllowOtherTls() || got.GetAllowOtherTransport() != move.GetAllowOtherTransport() {
				t.Errorf("%v is stored as %v", move, got)
			}
			if why := b.do(plain).GetRefusal().GetReason(); why.GetCode() != reasons.QueueMoveRuns {
				t.Errorf("a move without consent joins one with it: %v", why)
			}
		}
	}
}

func TestAMoveToAnSMTPPortNeedsConsentToEveryDifference(t *testing.T) {
	for _, c := range []struct {
		schema         uint32
		tls, transport bool
		refusal        string
	}{
		{schema.Sixth, false, false, reasons.QueueTargetUnfit},
		{schema.Sixth, true, false, reasons.QueueTargetUnfit},
		{schema.Sixth, false, true, reasons.QueueTargetUnfit},
		{schema.Sixth, true, true, ""},
		{schema.Fifth, false, false, ""}, // the agent refuses it
	} {
		b := withQueueToMove(t, c.schema, map[string]uint32{"node-1": 5, "node-2": 5})
		otherServer := b.reports("node-2", serving, "smtp-outbound")
		otherServer.Daemons = []*v1.DaemonReport{{Name: "postfix"}}
		b.mustDo(otherServer)
		result := b.do(&storev1.MoveQueue{Id: "node-1", To: "node-2", AllowOtherTls: c.tls, AllowOtherTransport: c.transport})
		if why := result.GetRefusal().GetReason(); why.GetCode() != c.refusal {
			t.Errorf("%+v: %v", c, why)
		}
	}
}
