package rpc

import (
	"context"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client"
	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/health"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestADrainEndsByTheLeadersTimeAndIsTheSameWhenItIsSentAgain(t *testing.T) {
	l := serve(t)
	l.log.Register("n-1", "imap")
	l.log.Ahead(time.Hour) // the leader's clock
	request := &v1.DrainNodeRequest{RequestId: l.RequestID(), Id: "n-1", Timeout: durationpb.New(10 * time.Minute), Reason: "kernel"}
	first, err := l.nodes().DrainNode(t.Context(), request)
	l.must(err)
	drain := l.node("n-1").GetSettings().GetDrain()
	if reasons.Key(drain.GetReason()) != reasons.Key(reasons.Quote("kernel")) || drain.GetActor() == "" {
		t.Errorf("recorded is %v", drain)
	}
	if got := drain.GetDeadlineTime().AsTime().Sub(drain.GetCreateTime().AsTime()); got != 10*time.Minute {
		t.Errorf("it ends %s after the leader's time", got)
	}
	l.log.Ahead(2 * time.Hour)
	again, err := l.nodes().DrainNode(t.Context(), request)
	if err != nil || again.GetIndex() != first.GetIndex() || !proto.Equal(l.node("n-1").GetSettings().GetDrain(), drain) {
		t.Errorf("sent again: %v, %v; it was %v", again, err, first)
	}
	_, err = l.nodes().UndrainNode(t.Context(), &v1.UndrainNodeRequest{RequestId: l.RequestID(), Id: "n-1"})
	if l.must(err); l.node("n-1").GetSettings().GetDrain() != nil {
		t.Error("called off, and still drained")
	}
}

func TestAnObservingNodeIsHandedOverAndTakenBack(t *testing.T) {
	l := serve(t)
	claims := fixture.Claims("imap")
	claims.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
	l.log.RegisterAs("n-1", fixture.Instance("n-1"), claims)
	// The activation comes before the agent's first report, and waits for it.
	time.AfterFunc(100*time.Millisecond, func() {
		reports := []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING}}
		l.log.Must(fsm.Command(&storev1.ReportNode{Id: "n-1", Instance: fixture.Instance("n-1"), Reports: reports}))
	})
	activated, err := l.nodes().ActivateNode(t.Context(), &v1.ActivateNodeRequest{RequestId: l.RequestID(), Id: "n-1"})
	l.must(err)
	if n := l.node("n-1"); n.GetMode() != v1.AgentMode_AGENT_MODE_ACT || activated.GetGeneration() != n.GetGeneration() {
		t.Errorf("activated: %v, answered %v", n, activated)
	}
	deactivated, err := l.nodes().DeactivateNode(t.Context(), &v1.DeactivateNodeRequest{RequestId: l.RequestID(), Id: "n-1"})
	l.must(err)
	if n := l.node("n-1"); n.GetMode() != v1.AgentMode_AGENT_MODE_OBSERVE || deactivated.GetGeneration() != n.GetGeneration() {
		t.Errorf("deactivated: %v, answered %v", n, deactivated)
	}
}

func TestANodeIsNotDeactivatedWhileOnlyItsAgentRestartsStalwart(t *testing.T) {
	l := serve(t)
	register := func(id, driver string) {
		claims := fixture.Claims("imap")
		claims.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
		claims.Services[0].Driver, claims.Services[0].Storage = driver, "postgresql"
		l.log.RegisterAs(id, fixture.Instance(id), claims)
	}
	deactivate := func(id string) error {
		_, err := l.nodes().DeactivateNode(t.Context(), &v1.DeactivateNodeRequest{RequestId: l.RequestID(), Id: id})
		return err
	}
	for _, id := range []string{"serves", "spare"} {
		register(id, "stalwart")
		l.log.Obey(id)
		l.log.Must(fsm.Command(&storev1.ActivateNode{Id: id, AllowStop: true}))
	}
	l.log.Apply("name: one\npools: [{name: all, services: [imap], count: 1}]")
	l.log.Move("serves", v1.Action_ACTION_START, "all", "a test", "imap")
	if err := deactivate("serves"); client.Reason(err) != reasons.AgentRunsStalwart {
		t.Errorf("a node that serves: %v", err)
	}
	l.must(deactivate("spare"))
	register("serves", "systemd") // as after `roster agent give-back`
	l.must(deactivate("serves"))
}

func TestAnAgentThatIsAheadIsAdopted(t *testing.T) {
	l := serve(t)
	l.log.Register("n-1", "imap")
	n := l.node("n-1")
	l.log.Must(&storev1.Command{Command: &storev1.Command_ReportNode{ReportNode: &storev1.ReportNode{
		Id: "n-1", Instance: n.GetInstance(), ReportedGeneration: 40, Ahead: &v1.SetVersion{Epoch: 9, Generation: 40},
	}}})
	answer, err := l.nodes().AdoptNode(t.Context(), &v1.AdoptNodeRequest{RequestId: l.RequestID(), Id: "n-1"})
	l.must(err)
	if n := l.node("n-1"); n.GetAhead() != nil || n.GetGeneration() <= 40 || answer.GetGeneration() != n.GetGeneration() {
		t.Errorf("after it was adopted: %v, answered %v", n, answer)
	}
}

func TestAnAgentIsReplacedAndOnlyByForceWhileItIsUp(t *testing.T) {
	l := serve(t)
	l.log.Register("n-1", "imap")
	replace := func(force bool) error {
		_, err := l.nodes().ReplaceNode(t.Context(), &v1.ReplaceNodeRequest{RequestId: l.RequestID(), Id: "n-1", Force: force})
		return err
	}
	l.stays(func() { l.refuse(replace(false), want{codes.FailedPrecondition, "NODE_IN_USE", "--force"}) })
	l.must(replace(true))
	if l.log.Machine.State().Removed("n-1") == nil {
		t.Error("the old instance may come back")
	}
}

func TestBadInputOnTheVerbsOfNodesChangesNothingAndNamesTheFix(t *testing.T) {
	l := serve(t)
	l.log.Register("n-1", "imap")
	wrong := uint64(99)
	nodes, ctx := l.nodes(), t.Context()
	missing, unknown, stale := want{codes.InvalidArgument, "INVALID", "roster node list"}, want{codes.NotFound, "NO_SUCH_NODE", "roster node list"}, want{codes.Aborted, "STALE_GENERATION", ""}
	for _, c := range []struct {
		name string
		call func(requestID, id string, expected *uint64) error
	}{
		{"drain", func(r, id string, e *uint64) error {
			_, err := nodes.DrainNode(ctx, &v1.DrainNodeRequest{RequestId: r, Id: id, ExpectedGeneration: e})
			return err
		}},
		{"undrain", func(r, id string, e *uint64) error {
			_, err := nodes.UndrainNode(ctx, &v1.UndrainNodeRequest{RequestId: r, Id: id, ExpectedGeneration: e})
			return err
		}},
		{"activate", func(r, id string, e *uint64) error {
			_, err := nodes.ActivateNode(ctx, &v1.ActivateNodeRequest{RequestId: r, Id: id, ExpectedGeneration: e})
			return err
		}},
		{"adopt", func(r, id string, e *uint64) error {
			_, err := nodes.AdoptNode(ctx, &v1.AdoptNodeRequest{RequestId: r, Id: id, ExpectedGeneration: e})
			return err
		}},
		{"replace", func(r, id string, e *uint64) error {
			_, err := nodes.ReplaceNode(ctx, &v1.ReplaceNodeRequest{RequestId: r, Id: id, ExpectedGeneration: e})
			return err
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			l.stays(func() {
				l.refuse(c.call(l.RequestID(), "", nil), missing)
				l.refuse(c.call("seven", "n-1", nil), want{codes.InvalidArgument, "REQUEST_ID_INVALID", "UUID"})
				l.refuse(c.call(l.RequestID(), "n-9", nil), unknown)
				l.refuse(c.call(l.RequestID(), "n-1", &wrong), stale)
			})
		})
	}
	l.stays(func() {
		for _, d := range []time.Duration{-time.Hour, 0, time.Millisecond, 31 * 24 * time.Hour} {
			_, err := nodes.DrainNode(ctx, &v1.DrainNodeRequest{RequestId: l.RequestID(), Id: "n-1", Timeout: durationpb.New(d)})
			l.refuse(err, want{codes.InvalidArgument, "INVALID", "from 1s to 720h"})
		}
		_, err := nodes.DrainNode(ctx, &v1.DrainNodeRequest{RequestId: l.RequestID(), Id: "n-1", Timeout: &durationpb.Duration{Seconds: 1, Nanos: -5}})
		l.refuse(err, want{codes.InvalidArgument, "INVALID", "from 1s"})
		_, err = nodes.AdoptNode(ctx, &v1.AdoptNodeRequest{RequestId: l.RequestID(), Id: "n-1"})
		l.refuse(err, want{codes.FailedPrecondition, "NOT_AHEAD", "n-1"})
		_, err = nodes.DeactivateNode(ctx, &v1.DeactivateNodeRequest{RequestId: l.RequestID(), Id: "n-1"})
		l.refuse(err, want{codes.FailedPrecondition, "ACTS", "roster freeze"})
	})
}

func TestAnUpdateFollowsTheRulesOfFiles(t *testing.T) {
	l := serve(t)
	l.log.Register("n-1", "imap")
	for name, bad := range map[string]*v1.UpdateNodeRequest{
		"a zone with a space":     {Zone: new("z1 ")},
		"a region with a space":   {Region: new(" eu")},
		"a zone in two scripts":   {Zone: new("z\u043ene")},
		"a label with a space":    {SetLabels: map[string]string{"rack": "r1 "}},
		"a label that is a space": {SetLabels: map[string]string{"rack": " "}},
	} {
		bad.Id, bad.RequestId = "n-1", l.RequestID()
		if _, err := l.nodes().UpdateNode(t.Context(), bad); status.Code(err) != codes.InvalidArgument {
			t.Errorf("%s: %v", name, err)
		}
		good := &v1.UpdateNodeRequest{Id: "n-1", RequestId: l.RequestID(), Zone: new(""), Capacity: new(uint32(1_000_000))}
		many, err := l.nodes().UpdateNodes(t.Context(), &v1.UpdateNodesRequest{Updates: []*v1.UpdateNodeRequest{bad, good}})
		if l.must(err); codes.Code(many.GetResults()[0].GetCode()) != codes.InvalidArgument || many.GetResults()[1].GetCode() != 0 {
			t.Errorf("%s, in a batch: %v", name, many)
		}
	}
}

func TestAnUpdateMayHaveSeveralScripts(t *testing.T) {
	l := serve(t)
	l.log.Register("n-1", "imap")
	update := &v1.UpdateNodeRequest{
		Id: "n-1", RequestId: l.RequestID(), Region: new("eu-\u041c\u0441\u043a"), Zone: new("東京1a"), SetLabels: map[string]string{"owner": "運用team"},
	}
	if _, err := l.nodes().UpdateNode(t.Context(), update); err != nil {
		t.Error(err)
	}
}

func TestANodeComesWithTheHealthOfAllItsServices(t *testing.T) {
	l := asks(t)
	answer, err := l.nodes().GetNode(t.Context(), &v1.GetNodeRequest{Id: "n-1"})
	l.must(err)
	all := answer.GetHealth()
	if len(all) != 2 || all[0].GetGrade() != health.Good.Proto() || len(all[0].GetSignals()) != 3 || !all[1].GetIdle() {
		t.Error(all)
	}
}

func TestANodeThatNeverReportsIsActivatedBeforeTheCallersDeadline(t *testing.T) {
	l := serve(t)
	claims := fixture.Claims("imap")
	claims.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
	l.log.RegisterAs("n-1", fixture.Instance("n-1"), claims)
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
	defer cancel()
	_, err := l.nodes().ActivateNode(ctx, &v1.ActivateNodeRequest{RequestId: l.RequestID(), Id: "n-1"})
	l.must(err)
}
