package rpc

import (
	"cmp"
	"context"
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	storev1 "roster/proto/roster/store/v1"
	"roster/server/leader"
	"roster/server/raftnode"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/authority"
)

var (
	errExternalAuthority = rpcerror.New(codes.FailedPrecondition, rpcerror.NoAuthority, "%s", authority.ErrExternal)
	errNoTopology        = rpcerror.New(codes.FailedPrecondition, rpcerror.NoTopology, "no topology was applied yet: give a file")
)

// toStatus maps the errors of Raft and of contexts to gRPC errors.
func toStatus(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raftnode.ErrNotLeader):
		return rpcerror.New(codes.Unavailable, rpcerror.NotLeader, "this member does not lead")
	case errors.Is(err, raftnode.ErrUnknownOutcome):
		return rpcerror.New(codes.Unavailable, rpcerror.UnknownOutcome,
			"leadership was lost in the middle: the change may or may not have happened; the same request id is safe to send again")
	case errors.Is(err, raftnode.ErrStopping):
		return rpcerror.New(codes.Unavailable, rpcerror.NotLeader, "this member is stopping")
	case errors.Is(err, raftnode.ErrUnknownMember):
		return rpcerror.New(codes.NotFound, rpcerror.NotFound, "%s: `roster member list` shows them", err)
	case errors.Is(err, raftnode.ErrLastVoter):
		return rpcerror.New(codes.FailedPrecondition, rpcerror.NoQuorum, "%s: let another member join first", err)
	case errors.Is(err, raftnode.ErrNotHandedOver):
		return rpcerror.New(codes.FailedPrecondition, rpcerror.NoQuorum, "%s", err)
	case errors.Is(err, raftnode.ErrTooLarge):
		return rpcerror.Invalid("%s: send less at once", err)
	case errors.Is(err, raftnode.ErrWrongCluster):
		return rpcerror.New(codes.FailedPrecondition, rpcerror.WrongCluster, "%s", err)
	case errors.Is(err, context.DeadlineExceeded):
		return rpcerror.New(codes.DeadlineExceeded, rpcerror.Deadline, "the deadline passed before the members answered")
	case errors.Is(err, context.Canceled):
		return status.FromContextError(err).Err()
	}
	if _, ok := status.FromError(err); ok {
		return err
	}
	return status.Error(codes.Internal, err.Error())
}

// Accepted returns the result of a proposal. It turns a failure or a refusal into a gRPC
// error.
func Accepted(result *storev1.Result, err error) (*storev1.Result, error) {
	if err := cmp.Or(toStatus(err), rpcerror.FromRefusal(result.GetRefusal())); err != nil {
		return nil, err
	}
	return result, nil
}

// planError maps an error of the planner to a gRPC error.
func planError(err error) error {
	if err == nil {
		return nil
	}
	return rpcerror.FromRefusal(leader.Fault(err))
}

func unknownNode(id string) error {
	return rpcerror.New(codes.NotFound, rpcerror.NotFound, "there is no node %q: `roster node list` shows those that registered", id)
}

func unknownMember(id string) error {
	return rpcerror.New(codes.NotFound, rpcerror.NotFound, "there is no member %q: `roster member list` shows them", id)
}
