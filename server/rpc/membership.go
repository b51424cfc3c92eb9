package rpc

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	"roster/client/identity"
	"roster/fsm"
	"roster/internal/maintenance"
	"roster/proto/reasons"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"

	"roster/server/raftnode"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/auth"
)

// JoinMember implements ClusterService. It first writes the record, so that the other
// members know the addresses. Then it adds the member without a vote. Both steps may
// be repeated.
func (c *Cluster) JoinMember(ctx context.Context, r *v1.JoinMemberRequest) (*v1.JoinMemberResponse, error) {
	m := r.GetMember()
	if m.GetId() == "" {
		return nil, rpcerror.Invalid("a member that joins names its id")
	}
	// A caller with a member certificate may add only itself. An admin may add any member.
	if auth.Caller(ctx).Role == identity.Member {
		recorded := c.Machine.State().Member(m.GetId()).GetName()
		for _, name := range []string{m.GetName(), cmp.Or(recorded, m.GetName())} {
			if err := auth.CheckMember(ctx, name); err != nil {
				return nil, err
			}
		}
	}
	// Check this before the record is written. Otherwise the record of a refused
	// member would remain.
	if err := errors.Join(checkAddress("raft_address", m.GetRaftAddress()), checkAddress("address", m.GetAddress())); err != nil {
		return nil, rpcerror.Invalid("member %s cannot join: %s", m.GetId(), err)
	}
	if _, err := c.Leader.write(ctx, r.GetRequestId(), &storev1.PutMember{Member: m}); err != nil {
		return nil, err
	}
	if err := c.change(ctx, &peerv1.MembershipRequest{Change: &peerv1.MembershipRequest_Add{
		Add: &peerv1.AddMember{Id: m.GetId(), RaftAddress: m.GetRaftAddress()},
	}}); err != nil {
		return nil, err
	}
	state, err := c.read(ctx, false)
	if err != nil {
		return nil, err
	}
	return &v1.JoinMemberResponse{Cluster: state.Cluster(), Members: state.Members()}, nil
}

// RemoveMember implements ClusterService. It removes the vote first, and then the
// record. It may be repeated if it was interrupted.
func (c *Cluster) RemoveMember(ctx context.Context, r *v1.RemoveMemberRequest) (*v1.RemoveMemberResponse, error) {
	result, err := c.Retire(ctx, auth.Caller(ctx).URI(), r.GetRequestId(), r.GetId())
	return &v1.RemoveMemberResponse{Index: result.GetIndex()}, err
}

// keepsQuorum returns an error unless a majority of the remaining voters is available.
// Raft uses the new configuration as soon as the removal begins. Without that majority,
// Raft could not even commit the removal.
func (c *Cluster) keepsQuorum(ctx context.Context, leaving string) error {
	voters := c.voters()
	if !slices.Contains(voters, leaving) {
		return nil
	}
	if len(voters) == 1 {
		return rpcerror.New(codes.FailedPrecondition, rpcerror.NoQuorum, "member %s is the only one with a vote: let another join first", leaving)
	}
	state, fix := c.Machine.State(), "Bring them back, or remove those first"
	q := maintenance.Quorum{Members: state.Members(), Voters: voters, Unavailable: c.unavailable(ctx, voters), Granted: maintenance.MayStop(state.Maintenance(), state.Node)}
	why := q.WithoutVoter(leaving)
	switch {
	case why == nil:
		return nil
	case why.GetArgs()["missing"] == "":
		fix = "Wait until that host is back"
	case slices.Contains(q.Unavailable, leaving):
		fix = "Bring them back" // removing another unavailable voter would be refused too
	}
	return rpcerror.New(codes.FailedPrecondition, rpcerror.NoQuorum, "%s. %s", reasons.Text(why), fix)
}

// TransferLeadership implements ClusterService.
func (c *Cluster) TransferLeadership(ctx context.Context, r *v1.TransferLeadershipRequest) (*v1.TransferLeadershipResponse, error) {
	if err := c.Leader.Fresh(ctx); err != nil {
		return nil, toStatus(err)
	}
	if r.GetId() != "" && c.Machine.State().Member(r.GetId()) == nil {
		return nil, unknownMember(r.GetId())
	}
	before, _ := c.Raft.Leader()
	if err := c.change(ctx, &peerv1.MembershipRequest{Change: &peerv1.MembershipRequest_Transfer{Transfer: r.GetId()}}); err != nil {
		return nil, err
	}
	late := time.After(2 * leaderTimeout)
	for {
		changed := c.Raft.LeaderChanged()
		leader, ok := c.Raft.Leader()
		if ok && (leader == r.GetId() || r.GetId() == "" && leader != before) {
			return &v1.TransferLeadershipResponse{Leader: leader}, nil
		}
		select {
		case <-ctx.Done():
			return nil, toStatus(ctx.Err())
		case <-changed:
		case <-late:
			return nil, rpcerror.New(codes.Unavailable, rpcerror.UnknownOutcome,
				"leadership was handed over, and the new leader has not answered yet: see `roster member list`")
		}
	}
}

// change makes a change of membership on the leader.
func (c *Cluster) change(ctx context.Context, r *peerv1.MembershipRequest) error {
	policy := repeatable // adding and removing are idempotent
	if _, ok := r.GetChange().(*peerv1.MembershipRequest_Transfer); ok {
		policy = once
	}
	return toStatus(c.Leader.withLeader(ctx, policy, func(ctx context.Context, leader peerv1.PeerServiceClient) error {
		if leader != nil {
			_, err := leader.Membership(ctx, r)
			return err
		}
		return changeHere(ctx, c.Raft, r)
	}))
}

// changeHere changes the membership on this member, which must be the leader. Adding and
// removing are idempotent.
func changeHere(ctx context.Context, raft *raftnode.Node, r *peerv1.MembershipRequest) error {
	switch change := r.GetChange().(type) {
	case *peerv1.MembershipRequest_Add:
		for _, s := range raft.Servers() {
			if s.ID == change.Add.GetId() && s.Address == change.Add.GetRaftAddress() {
				// ReadIndex fails if this member is not the leader.
				_, _, err := raft.ReadIndex(ctx)
				return err
			}
		}
		return raft.AddNonvoter(ctx, change.Add.GetId(), change.Add.GetRaftAddress())
	case *peerv1.MembershipRequest_Remove:
		if err := raft.Remove(ctx, change.Remove); !errors.Is(err, raftnode.ErrUnknownMember) {
			return err
		}
		return nil
	case *peerv1.MembershipRequest_Transfer:
		return raft.Transfer(ctx, change.Transfer)
	default:
		return errors.New("no change of membership was named")
	}
}

// Retire removes a member on behalf of a caller. It removes the vote first, and then
// the record. It may be repeated if it was interrupted. It returns an error if the
// other members would have no quorum.
func (c *Cluster) Retire(ctx context.Context, caller, requestID, id string) (*storev1.Result, error) {
	if err := c.Leader.Fresh(ctx); err != nil {
		return nil, toStatus(err)
	}
	command := fsm.Command(&storev1.RemoveMember{Id: id})
	if requestID != "" {
		// Check this before the vote is removed, since a refused request must change
		// nothing.
		state := c.Machine.State()
		if err := rpcerror.FromRefusal(state.CheckRequestID(caller, requestID, command, c.Leader.timeOf(state))); err != nil {
			return nil, err
		}
	}
	// If the member is already gone, only propose the command. For a repeated request, the
	// state machine returns the stored result.
	inGroup := slices.ContainsFunc(c.Raft.Servers(), func(s raftnode.Server) bool { return s.ID == id })
	if inGroup || c.Machine.State().Member(id) != nil {
		if err := c.keepsQuorum(ctx, id); err != nil {
			return nil, err
		}
		if err := c.change(ctx, &peerv1.MembershipRequest{Change: &peerv1.MembershipRequest_Remove{Remove: id}}); err != nil {
			return nil, err
		}
	}
	return Accepted(c.Leader.Propose(ctx, caller, requestID, command))
}
