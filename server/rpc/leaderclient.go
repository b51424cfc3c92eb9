package rpc

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"

	"roster/fsm"
	"roster/proto/reasons"
	"roster/server/leader"
	"roster/server/moment"
	"roster/server/raftnode"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/auth"
)

// LeaderClient sends writes and linearizable reads to the leader, from any member.
type LeaderClient struct {
	written writtenTime

	// Planner checks commands while this member leads. The leader's loop should use it too.
	Planner leader.Planner
	// Renderers hears the reports of renderers while this member leads.
	Renderers leader.Renderers
	// Clock is the member's wall clock. Nil: time.Now.
	Clock func() time.Time

	self    string
	raft    group
	machine *fsm.Machine
	dial    func(address string) (peerv1.PeerServiceClient, error)
	// plans is the queue for the computation of plans. Only one runs at a time.
	plans *QueryQueue
}

// group has the methods of a raftnode.Node that a LeaderClient uses. Tests replace it by a
// fake.
type group interface {
	Leader() (id string, ok bool)
	LeaderChanged() <-chan struct{}
	Leaderless() time.Duration
	Propose(ctx context.Context, envelopes []*storev1.Envelope) ([]*storev1.Result, error)
	ReadIndex(ctx context.Context) (index, term uint64, err error)
	WaitApplied(ctx context.Context, index uint64) error
}

// NewLeaderClient returns the LeaderClient of the member with id self.
func NewLeaderClient(self string, raft *raftnode.Node, machine *fsm.Machine, peers *Peers) *LeaderClient {
	return &LeaderClient{self: self, raft: raft, machine: machine, dial: peers.Client, plans: queryQueue(maxPlans)}
}

// write proposes a command of the caller with its request id. If it returns no error,
// the command was executed, now or at an earlier attempt with the same id.
func (l *LeaderClient) write(ctx context.Context, requestID string, command proto.Message) (*storev1.Result, error) {
	return Accepted(l.Propose(ctx, auth.Caller(ctx).URI(), requestID, fsm.Command(command)))
}

// writeOnce is like write without a request id. It does not retry an unknown outcome.
func (l *LeaderClient) writeOnce(ctx context.Context, command proto.Message) (*storev1.Result, error) {
	return Accepted(l.Propose(ctx, auth.Caller(ctx).URI(), "", fsm.Command(command)))
}

// Propose sends one command to the leader, and returns its result, which may be a
// refusal. If the outcome is unknown, it repeats a command that has a request id. The
// state machine executes each request id only once. Without a request id, Propose
// returns the error.
func (l *LeaderClient) Propose(ctx context.Context, caller, requestID string, command *storev1.Command) (*storev1.Result, error) {
	return single(l.ProposeAll(ctx, []*storev1.Envelope{{Caller: caller, RequestId: requestID, Command: command}}))
}

// ProposeAll sends commands to the leader. Their order stays the same. If one of them needs
// newer members or agents, all are refused.
func (l *LeaderClient) ProposeAll(ctx context.Context, envelopes []*storev1.Envelope) ([]*storev1.Result, error) {
	if l.refuseNewer(envelopes) != nil {
		// This member may not have applied the last upgrade yet.
		if err := l.Fresh(ctx); err != nil {
			return nil, err
		}
		if refused := l.refuseNewer(envelopes); refused != nil {
			return slices.Repeat([]*storev1.Result{refused}, len(envelopes)), nil
		}
	}
	policy := repeatable
	if slices.ContainsFunc(envelopes, func(e *storev1.Envelope) bool { return e.GetRequestId() == "" }) {
		policy = once
	}
	var results []*storev1.Result
	err := l.withLeader(ctx, policy, func(ctx context.Context, leader peerv1.PeerServiceClient) (err error) {
		if leader == nil {
			results, err = l.ProposeHere(ctx, envelopes)
			return err
		}
		answer, err := leader.Propose(ctx, &peerv1.ProposeRequest{Envelopes: envelopes})
		results = answer.GetResults()
		return err
	})
	if err != nil {
		return nil, err
	}
	if len(results) != len(envelopes) {
		return nil, fmt.Errorf("the leader answered %d results to %d commands", len(results), len(envelopes))
	}
	return results, nil
}

// refuseNewer returns the first refusal of fsm.State.RefuseNewerSchema, or nil.
func (l *LeaderClient) refuseNewer(envelopes []*storev1.Envelope) *storev1.Result {
	state := l.machine.State()
	for _, e := range envelopes {
		if refused := state.RefuseNewerSchema(e.GetCommand()); refused != nil {
			return refused
		}
	}
	return nil
}

// maxPlanAttempts limits how many times the leader plans one command. The leader plans
// again if the topology or the node changed during planning.
const maxPlanAttempts = 5

// ProposeHere writes commands on this member, which must be the leader. If a command
// may need the operator's consent, the leader first plans it. It does so for one
// command at a time: planning may take long, and other writes must not wait for it.
func (l *LeaderClient) ProposeHere(ctx context.Context, envelopes []*storev1.Envelope) ([]*storev1.Result, error) {
	if len(envelopes) == 1 && envelopes[0].GetCommand().GetReportRenderer() != nil {
		if state := l.machine.State(); l.Renderers.Repeats(state, envelopes[0], l.timeOf(state)) {
			return []*storev1.Result{{Index: state.Index()}}, nil
		}
	}
	if !needPlan(envelopes) {
		return l.raft.Propose(ctx, envelopes)
	}
	results := make([]*storev1.Result, len(envelopes))
	for i, env := range envelopes {
		var err error
		if results[i], err = l.planAndPropose(ctx, env); err != nil {
			return nil, err
		}
	}
	return results, nil
}

func needPlan(envelopes []*storev1.Envelope) bool {
	return slices.ContainsFunc(envelopes, func(e *storev1.Envelope) bool { return leader.NeedsConsent(e.GetCommand()) })
}

// planAndPropose runs Planner.Check on a linearizable read of the state, and proposes the
// command if the check passes.
func (l *LeaderClient) planAndPropose(ctx context.Context, env *storev1.Envelope) (*storev1.Result, error) {
	for try := 1; ; try++ {
		index, _, err := l.raft.ReadIndex(ctx)
		if err != nil {
			return nil, err
		}
		if err := l.raft.WaitApplied(ctx, index); err != nil {
			return nil, err
		}
		state := l.machine.State()
		var refusal *storev1.Refusal
		basis, err := runQueued(ctx, l.plans, func() (basis *storev1.PlanBasis, _ error) {
			basis, refusal = l.Planner.Check(state, env, l.timeOf(state))
			return basis, nil
		})
		if err != nil {
			return nil, err
		}
		if refusal != nil {
			return &storev1.Result{Refusal: refusal, Index: state.Index(), Epoch: state.Cluster().GetEpoch(), Revision: state.Topology().GetRevision()}, nil
		}
		result, err := single(l.raft.Propose(ctx, []*storev1.Envelope{{
			ClusterId: env.GetClusterId(), Caller: env.GetCaller(), RequestId: env.GetRequestId(), Command: env.GetCommand(), PlanBasis: basis,
		}}))
		if err != nil || result.GetRefusal().GetReason().GetCode() != reasons.ChangedWhilePlanning || try == maxPlanAttempts {
			return result, err
		}
	}
}

// Fresh waits until this member has applied everything that was acknowledged
// before the call, so that a read of its state is linearizable.
func (l *LeaderClient) Fresh(ctx context.Context) error {
	var index uint64
	err := l.withLeader(ctx, reads, func(ctx context.Context, leader peerv1.PeerServiceClient) (err error) {
		if leader == nil {
			index, _, err = l.raft.ReadIndex(ctx)
			return err
		}
		answer, err := leader.ReadIndex(ctx, &peerv1.ReadIndexRequest{})
		index = answer.GetIndex()
		return err
	})
	if err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	err = l.raft.WaitApplied(limited, index)
	if err != nil && ctx.Err() == nil && limited.Err() != nil {
		return rpcerror.New(codes.Unavailable, rpcerror.NotLeader, "this member lags behind the leader and did not catch up within %s: ask another one", leaderTimeout)
	}
	return err
}

// HasLeader reports whether this member knows a leader.
func (l *LeaderClient) HasLeader() bool {
	_, ok := l.raft.Leader()
	return ok
}

// Local proposes commands without forwarding them. So the decisions of a member that has
// lost leadership are never sent to the next leader.
type Local struct{ Raft *raftnode.Node }

// Propose writes one command. It fails if this member is not the leader.
func (l Local) Propose(ctx context.Context, caller, requestID string, command *storev1.Command) (*storev1.Result, error) {
	return single(l.Raft.Propose(ctx, []*storev1.Envelope{{Caller: caller, RequestId: requestID, Command: command}}))
}

// single returns the result of a proposal with one command.
func single(results []*storev1.Result, err error) (*storev1.Result, error) {
	if err != nil {
		return nil, err
	}
	return results[0], nil
}

// timeOf returns the current time, or that of the cluster if it is later.
func (l *LeaderClient) timeOf(state *fsm.State) time.Time {
	return moment.Later(l.now(), l.written.continued(state.Time()))
}

// now reads the member's wall clock.
func (l *LeaderClient) now() time.Time {
	if l.Clock == nil {
		return time.Now()
	}
	return l.Clock()
}
