package rpc

import (
	"cmp"
	"context"
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	storev1 "roster/proto/roster/store/v1"
	"roster/server/leader"
	"roster/server/problem"
	"roster/server/raftnode"
	"roster/server/trust/authority"
)

var (
	errExternalAuthority = problem.New(codes.FailedPrecondition, problem.NoAuthority, "%s", authority.ErrExternal)
	errNoTopology        = problem.New(codes.FailedPrecondition, problem.NoTopology, "no topology was applied yet: give a file")
)

// toStatus maps the errors of Raft and of contexts to gRPC errors.
func toStatus(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raftnode.ErrNotLeader):
		return problem.New(codes.Unavailable, problem.NotLeader, "this member does not lead")
	case errors.Is(err, raftnode.ErrUnknownOutcome):
		return problem.New(codes.Unavailable, problem.UnknownOutcome,
			"leadership was lost in the middle: the change may or may not have happened; the same request id is safe to send again")
	case errors.Is(err, raftnode.ErrStopping):
		return problem.New(codes.Unavailable, problem.NotLeader, "this member is stopping")
	case errors.Is(err, raftnode.ErrUnknownMember):
		return problem.New(codes.NotFound, problem.NotFound, "%s: `roster member list` shows them", err)
	case errors.Is(err, raftnode.ErrLastVoter):
		return problem.New(codes.FailedPrecondition, problem.NoQuorum, "%s: let another member join first", err)
	case errors.Is(err, raftnode.ErrNotHandedOver):
		return problem.New(codes.FailedPrecondition, problem.NoQuorum, "%s", err)
	case errors.Is(err, raftnode.ErrTooLarge):
		return problem.Invalid("%s: send less at once", err)
	case errors.Is(err, raftnode.ErrWrongCluster):
		return problem.New(codes.FailedPrecondition, problem.WrongCluster, "%s", err)
	case errors.Is(err, context.DeadlineExceeded):
		return problem.New(codes.DeadlineExceeded, problem.Deadline, "the deadline passed before the members answered")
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
	if err := cmp.Or(toStatus(err), problem.FromRefusal(result.GetRefusal())); err != nil {
		return nil, err
	}
	return result, nil
}

// planError maps an error of the planner to a gRPC error.
func planError(err error) error {
	if err == nil {
		return nil
	}
	return problem.FromRefusal(leader.Fault(err))
}

func unknownNode(id string) error {
	return problem.New(codes.NotFound, problem.NotFound, "there is no node %q: `roster node list` shows those that registered", id)
}

func unknownMember(id string) error {
	return problem.New(codes.NotFound, problem.NotFound, "there is no member %q: `roster member list` shows them", id)
}
