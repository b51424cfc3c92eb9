// Package rpcerror builds the errors that a member returns over gRPC. Each error has a
// gRPC code, a message that says what to do, and a Reason in google.rpc.ErrorInfo.
//
// The package must not know where errors come from. It has no state, and all its
// functions are safe for concurrent use. Start reading at New.
package rpcerror

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/client"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
)

// New returns a gRPC error with the given code, reason and formatted message.
func New(code codes.Code, reason Reason, format string, args ...any) error {
	return build(code, string(reason), fmt.Sprintf(format, args...), nil)
}

// Invalid returns the error for a request that is wrong, and will always fail.
func Invalid(format string, args ...any) error {
	return New(codes.InvalidArgument, InvalidArgument, format, args...)
}

// FromRefusal converts a refusal of the state machine to a gRPC error with the same
// reason and arguments. It returns nil if r is nil.
func FromRefusal(r *storev1.Refusal) error {
	if r == nil {
		return nil
	}
	code := codes.Code(r.GetCode())
	if code == codes.OK || code > codes.Unauthenticated {
		// The caller would take OK for a success, and would not understand an undefined code.
		return build(codes.Internal, string(Internal),
			fmt.Sprintf("a command was refused with code %d, which is none: %s", r.GetCode(), reasons.Text(r.GetReason())), nil)
	}
	return build(code, r.GetReason().GetCode(), reasons.Text(r.GetReason()), fitting(r.GetReason().GetArgs()))
}

// maxArgsSize limits the arguments of an error, in bytes. An error travels in headers, and
// gRPC for Python drops headers of over 8 KiB.
const maxArgsSize = 1 << 10

// fitting returns those arguments that fit into maxArgsSize. It leaves out the others whole.
func fitting(args map[string]string) map[string]string {
	kept, left := map[string]string{}, maxArgsSize
	for _, name := range slices.Sorted(maps.Keys(args)) {
		if size := len(name) + len(args[name]); size <= left {
			kept[name] = args[name]
			left -= size
		}
	}
	return kept
}

// CodeWord returns a gRPC code as JSON has it, such as not_found.
func CodeWord(code codes.Code) string {
	return strings.ToLower(laterWord.ReplaceAllString(code.String(), "_$0"))
}

// laterWord matches the first letter of each word but the first in a gRPC code.
var laterWord = regexp.MustCompile(`\B[A-Z]`)

// Is reports whether err has the given reason.
func Is(err error, reason Reason) bool {
	return err != nil && client.Reason(err) == string(reason)
}

func build(code codes.Code, reason, sentence string, args map[string]string) error {
	s := status.New(code, sentence)
	if reason == "" {
		return s.Err()
	}
	detailed, err := s.WithDetails(&errdetails.ErrorInfo{Reason: reason, Domain: client.Domain, Metadata: args})
	if err != nil {
		// WithDetails fails only for codes.OK, which is a bug in the calling code.
		return status.Error(codes.Internal, "an error was made with code OK: "+sentence)
	}
	return detailed.Err()
}
