package client

import (
	"context"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A pause can end just before the deadline. The attempt after it tells nothing about the member.
func TestTheDeadlineDoesNotHideThatAMemberRefusesConnections(t *testing.T) {
	for sent, want := range map[bool]codes.Code{false: codes.Unavailable, true: codes.DeadlineExceeded} {
		e := &UnansweredError{Cause: context.DeadlineExceeded}
		e.add("a:1", status.Error(codes.Unavailable, "connection refused"), false)
		e.interrupted("a:1", sent, false)
		if got := status.Code(e); got != want {
			t.Errorf("with sent=%v, the code is %v, want %v", sent, got, want)
		}
	}
}
