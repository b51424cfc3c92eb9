package session

import (
	"context"
	"errors"
	"io"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/server/problem"
)

var (
	errBusy     = problem.New(codes.Unavailable, problem.Busy, "busy, try another member")
	errReplaced = problem.New(codes.Aborted, problem.Replaced, "the agent opened another session")
	errSlow     = problem.New(codes.ResourceExhausted, problem.SlowReader, "the agent does not read")
	errSilent   = problem.New(codes.Unavailable, problem.Silent, "nothing was heard from the agent for %d heartbeats", maxMissedHeartbeats)
)

func nodeTakenError(node, instance string) error {
	return problem.New(codes.AlreadyExists, problem.NodeTaken, "node %s now belongs to another agent (instance %s)", node, instance)
}

// sessionError returns the error with which a session ends.
func sessionError(ctx context.Context) error {
	cause := context.Cause(ctx)
	switch {
	case cause == nil, errors.Is(cause, io.EOF):
		// The agent closed its side of the stream.
		return nil
	case errors.Is(cause, context.Canceled), errors.Is(cause, context.DeadlineExceeded):
		return status.FromContextError(cause).Err()
	default:
		return cause
	}
}
