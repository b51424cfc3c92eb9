package even

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/maintenance"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

const topology = `name: t
pools: [{name: mail, services: [imap, smtp-inbound], all: true}]
services: [{name: imap, drain_idle: 30s, rebalance_sessions: true}]
`

// site has settled nodes. Each claims 10 sessions of each service.
type site struct {
	*fixture.Log
	figures map[string][]*v1.Figure
}

// newSite returns a node for each change of a registration. nil changes nothing.
func newSite(t *testing.T, changes ...func(*storev1.RegisterNode)) site {
	s := site{fixture.New(t), map[string][]*v1.Figure{}}
	for i, change := range changes {
		id := fmt.Sprint("mail-", i+1)
		r := &storev1.RegisterNode{Id: id, Instance: fixture.Instance(id), Claims: fixture.Claims("imap", "smtp-inbound"), Capability: 5}
		if change != nil {
			change(r)
		}
		s.Must(fsm.Command(r))
		s.figures[id] = []*v1.Figure{{Service: "smtp-inbound", Metric: "sessions", Value: 10}, {Service: "imap", Metric: "sessions", Value: 10}}
	}
	s.Apply(topology)
	for _, n := range s.Machine.State().Nodes() {
		s.Move(n.GetId(), v1.Action_ACTION_START, "mail", "test", "imap", "smtp-inbound")
		s.Obey(n.GetId())
	}
	state := s.Machine.State()
	s.Must(fsm.Command(&storev1.SettleRollout{Revision: state.Topology().GetRevision(), Order: state.RolloutOrder().GetOrder()}))
	return s
}

func (s site) groupsIn(d time.Duration) []Group {
	return Groups(s.Machine.State(), s.figures, time.Now().Add(d))
}

func (s site) freeze(scope string) {
	s.Must(fsm.Command(&storev1.CreateFreeze{Freeze: &v1.Freeze{
		Id: "f", Scope: scope, ExpireTime: timestamppb.New(time.Now().Add(time.Hour)), Reason: reasons.Quote("test"),
	}}))
}

func TestWhatHoldsAGroup(t *testing.T) {
	for name, c := range map[string]struct {
		do   func(site)
		want string
	}{
		"nothing":                     {func(site) {}, ""},
		"a freeze of another service": {func(s site) { s.freeze("service:smtp-inbound") }, ""},
		"a freeze of one node":        {func(s site) { s.freeze("node:mail-3") }, reasons.Frozen},
		"a freeze of the pool":        {func(s site) { s.freeze("pool:mail") }, reasons.Frozen},
		"a lost node":                 {func(s site) { s.SetState("mail-2", v1.NodeState_NODE_STATE_DOWN) }, reasons.PeerNotReady},
		"a drain":                     {func(s site) { s.Move("mail-2", v1.Action_ACTION_DRAIN, "mail", "test", "imap") }, reasons.PeerNotReady},
		"a rollout":                   {func(s site) { s.Apply(topology + "policy: {max_moving: 50%}") }, reasons.WorkIsUnderWay},
		"a maintenance": {func(s site) {
			s.Must(fsm.Command(&storev1.StartMaintenance{Nodes: []string{"mail-3"}, Settings: &v1.MaintenanceSettings{Work: maintenance.Reboot}}))
		}, reasons.WorkIsUnderWay},
		"safe mode": {func(s site) {
			s.Must(fsm.Command(&storev1.SetNodeStates{SafeMode: &storev1.SafeModeChange{SafeMode: &v1.SafeMode{SilentNodeCount: 2}}}))
		}, reasons.SafeModeHolds},
		"a balancer with an old file": {func(s site) {
			s.Must(fsm.Command(&storev1.ReportRenderer{Name: "lb", Failure: "the reload failed"}))
		}, reasons.BalancerLags},
		"a balancer that cannot use a node": {func(s site) {
			unusable := &v1.UnusableServers{Service: "imap", Error: "refused", Nodes: []string{"mail-3"}}
			s.Must(fsm.Command(&storev1.ReportRenderer{Name: "lb", Unusable: []*v1.UnusableServers{unusable}}))
		}, reasons.BalancerCannotUse},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, nil, nil, nil)
			c.do(s)
			if all := s.groupsIn(0); len(all) != 1 || all[0].Service != "imap" || all[0].Hold.GetCode() != c.want {
				t.Errorf("want the hold %q: %+v", c.want, all)
			}
		})
	}
}

func TestANodeThatStaysAwayHoldsOnlyUntilReplaceAfter(t *testing.T) {
	s := newSite(t, nil, nil, nil)
	s.SetState("mail-2", v1.NodeState_NODE_STATE_DOWN)
	if g := s.groupsIn(6 * time.Minute)[0]; g.Hold != nil || len(g.Nodes) != 2 || !slices.Equal(g.Uncounted, []string{"mail-2"}) {
		t.Errorf("%+v", g)
	}
}

func TestSessionsNeverMoveBetweenStores(t *testing.T) {
	store := func(name string) func(*storev1.RegisterNode) {
		return func(r *storev1.RegisterNode) { r.Claims.Services[0].Storage = name }
	}
	all := newSite(t, store("a"), store("b"), store("a"), store("local")).groupsIn(0)
	if len(all) != 2 || len(all[0].Nodes) != 2 || len(all[1].Nodes) != 1 {
		t.Errorf("%+v", all)
	}
}

func TestNodesThatNeverStopKeepTheirSessions(t *testing.T) {
	neverStops := func(r *storev1.RegisterNode) { r.Claims.Services[0].NeverStop = true }
	nodes := newSite(t, nil, neverStops, nil).groupsIn(0)[0].Nodes
	if nodes[0].Keeps != nil || nodes[1].Keeps == nil || nodes[2].Keeps != nil {
		t.Errorf("%+v", nodes)
	}
}

func TestARetryIsAChangeAndANewFigureIsNot(t *testing.T) {
	s := newSite(t, nil, nil)
	before := s.groupsIn(0)[0].Version
	s.figures["mail-1"][1].Value++
	if s.groupsIn(time.Minute)[0].Version != before {
		t.Error("a figure changed the version")
	}
	s.Must(fsm.Command(&storev1.RetryNode{Id: "mail-1"}))
	if s.groupsIn(0)[0].Version == before {
		t.Error("a retry kept the version")
	}
}
