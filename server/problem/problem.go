// Package problem builds the errors that a member returns over gRPC. Each error has a
// gRPC code, a message that says what to do, and a Reason in google.rpc.ErrorInfo.
//
// The package must not know where errors come from. It has no state, and all its
// functions are safe for concurrent use. Start reading at New.
package problem

import (
	"fmt"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/client"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
)

// New returns a gRPC error with the given code, reason and formatted message.
func New(code codes.Code, reason Reason, format string, args ...any) error {
	return build(code, string(reason), fmt.Sprintf(format, args...))
}

// Invalid returns the error for a request that is wrong, and will always fail.
func Invalid(format string, args ...any) error {
	return New(codes.InvalidArgument, InvalidArgument, format, args...)
}

// FromRefusal converts a refusal of the state machine to a gRPC error with the same
// reason. It returns nil if r is nil.
func FromRefusal(r *storev1.Refusal) error {
	if r == nil {
		return nil
	}
	code := codes.Code(r.GetCode())
	if code == codes.OK || code > codes.Unauthenticated {
		// The caller would take OK for a success, and would not understand an undefined code.
		return build(codes.Internal, string(Internal),
			fmt.Sprintf("a command was refused with code %d, which is none: %s", r.GetCode(), reasons.Text(r.GetReason())))
	}
	return build(code, r.GetReason().GetCode(), reasons.Text(r.GetReason()))
}

// Is reports whether err has the given reason.
func Is(err error, reason Reason) bool {
	return err != nil && client.Reason(err) == string(reason)
}

func build(code codes.Code, reason, sentence string) error {
	s := status.New(code, sentence)
	if reason == "" {
		return s.Err()
	}
	detailed, err := s.WithDetails(&errdetails.ErrorInfo{Reason: reason, Domain: client.Domain})
	if err != nil {
		// WithDetails fails only for codes.OK, which is a bug in the calling code.
		return status.Error(codes.Internal, "an error was made with code OK: "+sentence)
	}
	return detailed.Err()
}
