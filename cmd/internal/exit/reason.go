package exit

import (
	"fmt"
	"maps"

	"google.golang.org/grpc/codes"

	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
)

// These are the reasons of errors that do not come from a member. docs/reference/api.md lists them.
const (
	WrongUsage   = "USAGE"
	BadFile      = "BAD_FILE"
	NotConfirmed = "NOT_CONFIRMED"
	Unreachable  = "UNREACHABLE"
	WaitBlocked  = "WAIT_BLOCKED"
	WaitTimeout  = "WAIT_TIMEOUT"
	Superseded   = "SUPERSEDED"
	Unclassified = "FAILED"
)

// reasoned is an error that knows how scripts see it. That changes neither its text nor its exit code.
type reasoned struct {
	error
	// as has the code, the reason, the arguments and the details.
	as *filev1.CommandError
}

func (r *reasoned) Unwrap() error { return r.error }

// Because adds a code and a reason to err. The reason's own text is not used. It returns nil if err is nil.
func Because(code codes.Code, why *v1.Reason, err error) error {
	if err == nil {
		return nil
	}
	return &reasoned{err, &filev1.CommandError{Code: rpcerror.CodeWord(code), Reason: why.GetCode(), Args: why.GetArgs(), Details: why.GetDetails()}}
}

// Usage marks err as a mistake in the command line. It returns nil if err is nil.
func Usage(err error) error {
	return Because(codes.InvalidArgument, &v1.Reason{Code: WrongUsage}, err)
}

// Usagef returns the error for a mistake in the command line.
func Usagef(format string, a ...any) error { return Usage(fmt.Errorf(format, a...)) }

// NotFoundf returns the error for a name that the cluster does not have.
func NotFoundf(format string, a ...any) error {
	return Because(codes.NotFound, &v1.Reason{Code: string(rpcerror.NotFound)}, fmt.Errorf(format, a...))
}

// BlockedBy returns the error of a wait that cannot end until an operator acts. why is the obstacle.
func BlockedBy(why *v1.Reason, err error) error {
	blocked := &v1.Reason{Code: WaitBlocked, Args: map[string]string{"cause": why.GetCode()}}
	return With(Blocked, Because(codes.FailedPrecondition, reasons.With(blocked, why), err))
}

// TimedOut returns the error of a wait that has reached its time limit. left is what it still waited for.
func TimedOut(err error, left ...*v1.Reason) error {
	return With(Deadline, Because(codes.DeadlineExceeded, &v1.Reason{Code: WaitTimeout, Details: left}, err))
}

// Replaced returns the error of a wait whose goal a later order has replaced.
func Replaced(err error, args map[string]string) error {
	return With(Blocked, Because(codes.Aborted, &v1.Reason{Code: Superseded, Args: args}, err))
}

// Reworded returns err with the code and the reason of cause. args are further arguments.
func Reworded(cause, err error, args map[string]string) error {
	as := classify(cause)
	maps.Copy(as.Args, args)
	return &reasoned{err, as}
}
