package exit

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/client"
	"roster/cmd/internal/terminal"
	"roster/internal/slice"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
	"roster/server/rpc/rpcerror"
)

// Describe returns an error as scripts get it. guessed is as for Advice.
func Describe(err error, guessed bool) *filev1.CommandError {
	described := classify(err)
	described.Message = Sentence(err) + Advice(err, guessed)
	described.ExitCode = uint32(Code(err))
	return described
}

// classify returns a new message with the code, the reason, the arguments and the details of an error.
// It reads only the types and fields of errors, never their text.
func classify(err error) *filev1.CommandError {
	described := &filev1.CommandError{Args: fileArgs(err)}
	if own, is := errors.AsType[*reasoned](err); is {
		described.Code, described.Reason, described.Details = own.as.GetCode(), own.as.GetReason(), own.as.GetDetails()
		maps.Copy(described.Args, own.as.GetArgs())
		return described
	}
	code, reason := kindOf(err)
	described.Code = rpcerror.CodeWord(code)
	described.Reason = cmp.Or(reason, strings.ToUpper(described.GetCode())) // as over HTTP
	maps.Copy(described.Args, memberArgs(err))
	return described
}

// kindOf returns the code of an error, and its reason if it has one.
func kindOf(err error) (code codes.Code, reason string) {
	answer, fromGRPC := status.FromError(err)
	_, unanswered := errors.AsType[*client.UnansweredError](err)
	switch {
	case client.Reason(err) != "":
		return answer.Code(), client.Reason(err)
	case errors.Is(err, client.ErrUnknownOutcome):
		return answer.Code(), string(rpcerror.UnknownOutcome)
	case unanswered && answer.Code() == codes.Unavailable:
		return codes.Unavailable, Unreachable
	case client.ExitCode(err) == Deadline:
		return codes.DeadlineExceeded, string(rpcerror.Deadline)
	case fromGRPC:
		return answer.Code(), ""
	case errors.Is(err, context.Canceled):
		return codes.Canceled, ""
	case errors.Is(err, terminal.ErrNoTerminal), errors.Is(err, terminal.ErrDeclined):
		return codes.FailedPrecondition, NotConfirmed
	case len(fileArgs(err)) > 0:
		return codes.InvalidArgument, BadFile
	}
	return codes.Unknown, Unclassified
}

// fileArgs returns the place of an error in a file. The map is empty for other errors.
func fileArgs(err error) map[string]string {
	if fault, is := errors.AsType[*strictyaml.Error](err); is {
		return fault.Args()
	}
	if unusable, is := errors.AsType[*fs.PathError](err); is {
		return map[string]string{"file": unusable.Path}
	}
	return map[string]string{}
}

// memberArgs returns the arguments that a member has sent, or the members that did not answer.
func memberArgs(err error) map[string]string {
	if unanswered, is := errors.AsType[*client.UnansweredError](err); is {
		tried := slice.Map(unanswered.Faults, func(f client.Fault) string { return f.Address })
		slices.Sort(tried)
		return map[string]string{"members": reasons.List(tried)}
	}
	return client.Arguments(err)
}
