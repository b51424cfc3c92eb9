package rpc

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/status"
)

func TestMailOnANodeThatIsDownIsShownAndKeepsTheNode(t *testing.T) {
	for messages, r := range map[string]*v1.ServiceReport{
		"":                {QueuedMessages: new(uint32(0))},
		"3":               {QueuedMessages: new(uint32(3))},
		reasons.Uncounted: {Notices: []*v1.Notice{{Unknown: v1.Observed_OBSERVED_QUEUE}}},
	} {
		l := serve(t)
		claims := fixture.Claims("smtp-inbound")
		claims.Services[0].LocalQueue = true
		l.log.RegisterAs("mx", fixture.Instance("mx"), claims)
		r.Service, r.State = "smtp-inbound", v1.ServiceState_SERVICE_STATE_STOPPED
		l.log.Must(&storev1.Command{Command: &storev1.Command_ReportNode{ReportNode: &storev1.ReportNode{
			Id: "mx", Instance: fixture.Instance("mx"), ReportedGeneration: l.node("mx").GetGeneration(), Reports: []*v1.ServiceReport{r},
		}}})
		stop, err := l.nodes().CheckStop(t.Context(), &v1.CheckStopRequest{Nodes: []string{"mx"}})
		l.must(err)
		l.log.SetState("mx", v1.NodeState_NODE_STATE_DOWN)

		stranded := func(r *v1.Reason) bool {
			return r.GetCode() == reasons.MailStranded && r.GetArgs()["messages"] == messages
		}
		s := new(status.Cache).Compute(status.Input{State: l.log.Machine.State(), Now: time.Now(), Leader: "m1", AnsweredBy: "m1"})
		down, has := l.log.Events(fsm.EventNodeDown), messages != ""
		if stop.GetOk() == has || slices.ContainsFunc(s.GetSentences(), stranded) != has || len(down) != 1 || stranded(down[0].GetReason()) != has {
			t.Errorf("%q: ok-to-stop %v, status %v, events %v", messages, stop, s.GetSentences(), down)
		}
		if row := s.GetNodes()[0]; row.GetQueueUnknown() != (messages == reasons.Uncounted) {
			t.Errorf("%q: the node's row is %v", messages, row)
		}
		if has {
			l.stays(func() {
				_, err := l.nodes().RemoveNode(t.Context(), &v1.RemoveNodeRequest{RequestId: l.RequestID(), Id: "mx"})
				l.refuse(err, want{code: codes.FailedPrecondition, reason: reasons.MailStranded})
			})
		}
		_, err = l.nodes().RemoveNode(t.Context(), &v1.RemoveNodeRequest{RequestId: l.RequestID(), Id: "mx", Force: has})
		l.must(err)
	}
}
