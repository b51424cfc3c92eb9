package rpc

import (
	"slices"
	"testing"

	"google.golang.org/grpc/codes"

	"roster/fsm"
	"roster/internal/slice"
	"roster/proto/reasons"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

const sessionPlan = "0123456789abcdef"

// uneven serves a cluster in which n-1 has the sessions of n-2, and n-3 serves something else.
func uneven(t *testing.T, policy string) *testAPI {
	l := serve(t)
	for _, id := range []string{"n-1", "n-2", "n-3"} {
		l.log.Register(id, "imap", "jmap")
	}
	l.log.Apply(`{name: t, pools: [{name: mailbox, services: [imap], count: 2}, {name: web, services: [jmap], count: 1}],
services: [{name: imap, drain_idle: 30s, rebalance_sessions: true}], policy: {rebalance: "` + policy + `"}}`)
	l.serves("imap", "mailbox", "n-1", "n-2")
	l.serves("jmap", "web", "n-3")
	l.hub.SetScaled(&peerv1.GetScaledResponse{Uneven: []*v1.UnevenSessions{{
		Service: "imap", Plan: sessionPlan, Surplus: 30,
		Above: []*v1.SessionShare{{Node: "n-1", Sessions: 60, Share: 30}}, Below: []*v1.SessionShare{{Node: "n-2", Share: 30}},
		Cause:  reasons.New(reasons.SessionsUneven, "service", "imap", "node", "n-1", "sessions", "60", "share", "30"),
		Remedy: reasons.New(reasons.SessionsNeedPlan, "plan", sessionPlan),
	}}})
	return l
}

func (l *testAPI) onlyPlan(state v1.PlanState) *v1.ProposedPlan {
	l.t.Helper()
	answer, err := l.plans().ListPlans(l.t.Context(), &v1.ListPlansRequest{})
	l.must(err)
	if len(answer.GetPlans()) != 1 || answer.GetPlans()[0].GetState() != state || answer.GetPlans()[0].GetSessions().GetSurplus() != 30 {
		l.t.Fatalf("want one plan that is %v: %v", state, answer)
	}
	return answer.GetPlans()[0]
}

func TestAPlanToEndSessionsIsDecidedLikeOthers(t *testing.T) {
	l := uneven(t, "approve")
	id := l.onlyPlan(v1.PlanState_PLAN_STATE_PENDING).GetId()
	_, err := l.decide(false, l.RequestID(), id)
	l.must(err)
	if p := l.onlyPlan(v1.PlanState_PLAN_STATE_REJECTED); p.GetActor() == "" || p.GetDecideTime() == nil || reasons.Text(p.GetReason()) != "not now" {
		t.Errorf("rejected: %v", p)
	}
	request := l.RequestID()
	index, err := l.decide(true, request, id)
	l.must(err)
	l.onlyPlan(v1.PlanState_PLAN_STATE_APPROVED)

	l.hub.SetScaled(nil) // the sessions are even
	if again, err := l.decide(true, request, id); err != nil || again != index {
		t.Errorf("sent again: index %d, %v; it was %d", again, err, index)
	}
	_, err = l.decide(true, l.RequestID(), id)
	l.refuse(err, want{codes.Aborted, "STALE_PLAN", "nothing is proposed now"})
}

func TestAPlanToEndSessionsIsOnlyShownIfThePolicyIsOff(t *testing.T) {
	l := uneven(t, "off")
	_, err := l.decide(true, l.RequestID(), l.onlyPlan(v1.PlanState_PLAN_STATE_OFF).GetId())
	l.refuse(err, want{codes.FailedPrecondition, "NOT_ASKED", "policy.rebalance is off"})
}

func TestExplainSaysWhatIsUnevenAndWhySessionsEnded(t *testing.T) {
	l := uneven(t, "approve")
	for _, e := range []*storev1.NoteSessions{
		{Kind: fsm.EventSessionsRebalancing, Service: "imap", Nodes: []string{"n-2"}},
		{Kind: fsm.EventSessionsRebalancing, Service: "imap", Nodes: []string{"n-1"}}, // by the next leader
		{Kind: fsm.EventSessionsStopped, Service: "imap", Store: "other"},
		{Kind: fsm.EventSessionsRebalanced, Service: "imap", Nodes: []string{"n-1"}, Ended: 20},
	} {
		l.log.Must(fsm.Command(e))
	}
	all := []string{reasons.SessionsUneven, reasons.SessionsNeedPlan, reasons.SessionsBeganToEnd, reasons.SessionsEnded}
	for request, codes := range map[*v1.ExplainRequest][]string{
		{Service: "imap", Node: "n-1"}: all,
		{Pool: "mailbox"}:              all,
		{Pool: "imap"}:                 all,
		{Service: "imap", Node: "n-2"}: {reasons.SessionsUneven, reasons.SessionsUneven, reasons.SessionsNeedPlan, reasons.SessionsBeganToEnd},
		{Service: "imap", Node: "n-3"}: nil,
		{Pool: "web"}:                  nil,
	} {
		answer, err := l.whatIf().Explain(t.Context(), request)
		l.must(err)
		if !slices.Equal(slice.Map(answer.GetLoad(), (*v1.Reason).GetCode), codes) {
			t.Errorf("%v: %v", request, answer.GetLoad())
		}
		if ended := slice.Find(answer.GetLoad(), (*v1.Reason).GetCode, reasons.SessionsEnded); ended != nil && ended.GetArgs()["ended"] != "20" {
			t.Errorf("%v: %v", request, ended)
		}
	}
}
