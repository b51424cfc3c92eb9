package rpc

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"

	"roster/client"
	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/server/raftnode"
	"roster/server/session"
)

// singleMemberGroup is a group whose only member is the leader. It writes to the log of a
// fixture.
type singleMemberGroup struct {
	log  *fixture.Log
	lost bool // it has no leader
}

func (a *singleMemberGroup) Leader() (string, bool) {
	if a.lost {
		return "", false
	}
	return self, true
}

func (a *singleMemberGroup) LeaderChanged() <-chan struct{} { return make(chan struct{}) }
func (a *singleMemberGroup) Leaderless() time.Duration      { return 0 }

func (a *singleMemberGroup) Propose(_ context.Context, envelopes []*storev1.Envelope) (results []*storev1.Result, err error) {
	for _, e := range envelopes {
		result, err := a.log.Write(e)
		if err != nil {
			return nil, err
		}
		results = append(results, result)
	}
	return results, nil
}

func (a *singleMemberGroup) ReadIndex(context.Context) (index, term uint64, err error) {
	if a.lost {
		return 0, 0, raftnode.ErrNotLeader
	}
	return a.log.Machine.State().Index(), 1, nil
}

func (a *singleMemberGroup) WaitApplied(context.Context, uint64) error { return nil }

// fakeVoters are members with and without a vote, some of which do not answer.
type fakeVoters struct {
	voting []string
	silent []string
}

func (v *fakeVoters) voters() []string { return slices.Clone(v.voting) }

func (v *fakeVoters) unavailable(_ context.Context, members []string) (silent []string) {
	for _, id := range v.silent {
		if slices.Contains(members, id) {
			silent = append(silent, id)
		}
	}
	slices.Sort(silent)
	return silent
}

// testAPI is a member's API on loopback, with a client for it.
type testAPI struct {
	*client.Client
	t       *testing.T
	log     *fixture.Log
	group   *singleMemberGroup
	members *fakeVoters
	hub     *session.Hub
}

// serve serves a fixture's state over a real gRPC server.
func serve(t *testing.T) *testAPI {
	t.Helper()
	return serveUntil(t, t.Cleanup)
}

// serveUntil lets a property stop the server after each case.
func serveUntil(t *testing.T, cleanup func(func())) *testAPI {
	t.Helper()
	log := fixture.New(t)
	l := &testAPI{t: t, log: log, group: &singleMemberGroup{log: log}, members: &fakeVoters{voting: []string{self}}}
	toLeader := &LeaderClient{self: self, raft: l.group, machine: log.Machine, plans: queryQueue(maxPlans)}
	server := NewServer(ServerConfig{ClusterName: fixture.ClusterName, Machine: log.Machine})
	var err error
	l.hub, err = session.New(session.Config{Machine: log.Machine, Proposer: toLeader, HasLeader: func() bool { return true }, Fresh: toLeader.Fresh})
	mustDo(t, err)
	m := Member{Self: self, Leader: toLeader, Machine: log.Machine, Hub: l.hub, Queries: NewQueryQueue(), Peer: &Peer{}}
	v1.RegisterNodeServiceServer(server, &Nodes{Member: m, Members: l.members})
	v1.RegisterPlanServiceServer(server, &Plans{Member: m})
	v1.RegisterFreezeServiceServer(server, &Freezes{Member: m})
	v1.RegisterSafeModeServiceServer(server, &SafeMode{Member: m})
	v1.RegisterClusterServiceServer(server, &Cluster{Member: m})
	v1.RegisterTopologyServiceServer(server, &Topology{Member: m})
	v1.RegisterRolloutServiceServer(server, &Rollouts{Member: m})
	v1.RegisterModelServiceServer(server, &modelServer{Member: m})
	v1.RegisterWhatIfServiceServer(server, &WhatIf{Member: m, Members: l.members})
	v1.RegisterMaintenanceServiceServer(server, &maintenances{Member: m, members: noHostMembers{}})
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() { done <- server.Serve(listener) }()
	if l.Client, err = client.New(client.Config{Members: []string{listener.Addr().String()}}); err != nil {
		t.Fatal(err)
	}
	cleanup(func() {
		_ = l.Close()
		server.Stop()
		if err := <-done; err != nil && !errors.Is(err, grpc.ErrServerStopped) { // a short test ends before Serve begins
			t.Errorf("serving ended with %v", err)
		}
	})
	return l
}

func (l *testAPI) nodes() v1.NodeServiceClient        { return v1.NewNodeServiceClient(l) }
func (l *testAPI) plans() v1.PlanServiceClient        { return v1.NewPlanServiceClient(l) }
func (l *testAPI) freezes() v1.FreezeServiceClient    { return v1.NewFreezeServiceClient(l) }
func (l *testAPI) safeMode() v1.SafeModeServiceClient { return v1.NewSafeModeServiceClient(l) }
func (l *testAPI) cluster() v1.ClusterServiceClient   { return v1.NewClusterServiceClient(l) }
func (l *testAPI) topologies() v1.TopologyServiceClient {
	return v1.NewTopologyServiceClient(l)
}
func (l *testAPI) rollouts() v1.RolloutServiceClient { return v1.NewRolloutServiceClient(l) }
func (l *testAPI) whatIf() v1.WhatIfServiceClient    { return v1.NewWhatIfServiceClient(l) }
func (l *testAPI) node(id string) *v1.Node           { return l.log.Machine.State().Node(id) }
func (l *testAPI) put(members ...*v1.Member)         { putMembers(l.log, members...) }
func (l *testAPI) must(err error)                    { l.t.Helper(); mustDo(l.t, err) }
func (l *testAPI) refuse(err error, w want)          { l.t.Helper(); checkRefusal(l.t, err, w) }
func (l *testAPI) stays(do func())                   { l.t.Helper(); staysAsItIs(l.t, l.log, do) }
func (l *testAPI) serves(services, pool string, ids ...string) {
	l.t.Helper()
	for _, id := range ids {
		l.log.Move(id, v1.Action_ACTION_START, pool, "test", strings.Fields(services)...)
		l.log.Obey(id)
	}
}

// settle records that the current order was carried out.
func (l *testAPI) settle() {
	l.t.Helper()
	state := l.log.Machine.State()
	l.log.Must(&storev1.Command{Command: &storev1.Command_SettleRollout{SettleRollout: &storev1.SettleRollout{
		Revision: state.Topology().GetRevision(), Order: state.RolloutOrder().GetOrder(),
	}}})
}

// plan returns the moves that are still to be made.
func (l *testAPI) plan() *v1.Plan {
	l.t.Helper()
	answer, err := l.topologies().PlanTopology(l.t.Context(), &v1.PlanTopologyRequest{})
	l.must(err)
	return answer.GetPlan()
}

func putMembers(log *fixture.Log, members ...*v1.Member) {
	for _, m := range members {
		m.MaxSchema = fsm.Schema
		log.Must(&storev1.Command{Command: &storev1.Command_PutMember{PutMember: &storev1.PutMember{Member: m}}})
	}
}

func mustDo(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// want describes how a call must be refused: its code, its reason word, and a part of
// its sentence, which has the fix.
type want struct {
	code   codes.Code
	reason string
	says   string
}

func checkRefusal(t *testing.T, err error, w want) {
	t.Helper()
	if status.Code(err) != w.code || client.Reason(err) != w.reason || !strings.Contains(client.Sentence(err), w.says) {
		t.Errorf("refused with %v %s: %s\nwant %v %s: …%s…", status.Code(err), client.Reason(err), client.Sentence(err), w.code, w.reason, w.says)
	}
}

// staysAsItIs fails the test if do changes the state. The stored request ids may
// change.
func staysAsItIs(t *testing.T, log *fixture.Log, do func()) {
	t.Helper()
	before := log.Machine.State()
	do()
	after := log.Machine.State()
	same := slices.EqualFunc(before.Nodes(), after.Nodes(), func(a, b *v1.Node) bool { return proto.Equal(a, b) }) &&
		slices.EqualFunc(before.Freezes(), after.Freezes(), func(a, b *v1.Freeze) bool { return proto.Equal(a, b) }) &&
		slices.EqualFunc(before.Approvals(), after.Approvals(), func(a, b *v1.Approval) bool { return proto.Equal(a, b) }) &&
		proto.Equal(before.SafeMode(), after.SafeMode()) && proto.Equal(before.SafeModeOverride(), after.SafeModeOverride())
	if !same {
		t.Error("something was changed")
	}
}
