package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// NoLeader is the reason in the error of a member that knows no leader. For the other
// reasons, see docs/reference/api.md.
const NoLeader = "NO_LEADER"

// ErrUnknownOutcome means that a write may or may not have been made.
var ErrUnknownOutcome = errors.New("it is not known whether the change was made")

// Fault is the reason why one member did not do a call.
type Fault struct {
	Address string
	Err     error
}

// UnansweredError means that no member did a call. It has the reason of each member.
type UnansweredError struct {
	// Faults has one entry for each address, in the order in which the client tried them.
	Faults []Fault
	// Cause is why the client stopped trying. It is the error of the context, or nil if
	// the client gave up before the context ended.
	Cause error
	// Unknown means that a member may have begun to make the change. errors.Is then finds
	// ErrUnknownOutcome.
	Unknown bool
}

// Error says each reason once, after the addresses that share it.
func (e *UnansweredError) Error() string {
	text := "no member answered"
	if e.noLeader() {
		text = "the cluster has no leader"
	}
	if errors.Is(e.Cause, context.DeadlineExceeded) {
		text += " before the deadline"
	} else if e.Cause != nil {
		text += " before the call was given up"
	}
	if causes := e.causes(); causes != "" {
		text += ": " + causes
	}
	if e.Unknown {
		text += "; " + ErrUnknownOutcome.Error() + ", and under the same request id it may be tried again"
	}
	return text
}

// socketCall matches the start of an error of package net, which has the member's address.
var socketCall = regexp.MustCompile(`(dial|read|write) tcp( \S+)?: ((connect|read|write): )?`)

// causes returns the reasons with their addresses. Those of members that know no leader come first.
func (e *UnansweredError) causes() string {
	var leaderless, others []string
	addresses := map[string][]string{}
	for _, f := range slices.SortedFunc(slices.Values(e.Faults), func(a, b Fault) int { return strings.Compare(a.Address, b.Address) }) {
		host, _, _ := net.SplitHostPort(f.Address)
		cause := strings.Replace(socketCall.ReplaceAllString(Sentence(f.Err), ""), "lookup "+host, "name lookup", 1)
		switch {
		case addresses[cause] != nil:
		case Reason(f.Err) == NoLeader:
			leaderless = append(leaderless, cause)
		default:
			others = append(others, cause)
		}
		addresses[cause] = append(addresses[cause], f.Address)
	}
	var parts []string
	for _, cause := range append(leaderless, others...) {
		parts = append(parts, strings.Join(addresses[cause], ", ")+": "+cause)
	}
	return strings.Join(parts, "; ")
}

// Unwrap returns the cause and the faults for errors.Is and errors.As.
func (e *UnansweredError) Unwrap() []error {
	var out []error
	if e.Cause != nil {
		out = append(out, e.Cause)
	}
	if e.Unknown {
		out = append(out, ErrUnknownOutcome)
	}
	for _, f := range e.Faults {
		out = append(out, f.Err)
	}
	return out
}

// GRPCStatus returns UNAVAILABLE in most cases, with the reason NO_LEADER if a member
// said so. It returns UNAUTHENTICATED if trust was missing at every member. It returns
// DEADLINE_EXCEEDED if a member could be reached, but did not answer in time.
func (e *UnansweredError) GRPCStatus() *status.Status {
	switch {
	case e.noLeader():
		s := status.New(codes.Unavailable, e.Error())
		if with, err := s.WithDetails(&errdetails.ErrorInfo{Reason: NoLeader, Domain: Domain}); err == nil {
			return with
		}
		return s
	case e.all(isTrustError):
		return status.New(codes.Unauthenticated, e.Error())
	case errors.Is(e.Cause, context.Canceled):
		return status.New(codes.Canceled, e.Error())
	case errors.Is(e.Cause, context.DeadlineExceeded) && !e.Unreachable():
		return status.New(codes.DeadlineExceeded, e.Error())
	}
	return status.New(codes.Unavailable, e.Error())
}

// Unreachable reports whether no address had a member that received the call. The
// deadline then ended the attempts, but it is not the cause.
func (e *UnansweredError) Unreachable() bool {
	return e.all(func(err error) bool { return status.Code(err) == codes.Unavailable && !errors.Is(err, errSilent) })
}

func (e *UnansweredError) all(is func(error) bool) bool {
	return len(e.Faults) > 0 && !slices.ContainsFunc(e.Faults, func(f Fault) bool { return !is(f.Err) })
}

// noLeader reports whether a member knew no leader.
func (e *UnansweredError) noLeader() bool {
	return slices.ContainsFunc(e.Faults, func(f Fault) bool { return Reason(f.Err) == NoLeader })
}

// add stores the newest fault of a member. mayHaveWritten means that a write may have
// reached the member.
func (e *UnansweredError) add(address string, err error, mayHaveWritten bool) {
	if mayHaveWritten && Reason(err) != NoLeader {
		e.Unknown = true
	}
	for i := range e.Faults {
		if e.Faults[i].Address == address {
			e.Faults[i].Err = err
			return
		}
	}
	e.Faults = append(e.Faults, Fault{Address: address, Err: err})
}

// interrupted notes that the context ended during an attempt. The member's earlier fault says more if the
// attempt was not even sent, or if the member was looking for a leader again. So that fault is kept.
func (e *UnansweredError) interrupted(address string, sent, mayHaveWritten bool) {
	saysMore := func(f Fault) bool { return f.Address == address && (!sent || Reason(f.Err) == NoLeader) }
	if !slices.ContainsFunc(e.Faults, saysMore) {
		e.add(address, errSilent, mayHaveWritten)
	}
	e.Unknown = e.Unknown || mayHaveWritten
}

// permanent reports whether every member failed because trust was missing, or because it
// was dialled in the wrong way. Further attempts do not fix that.
func (e *UnansweredError) permanent() bool {
	return e.all(func(err error) bool { return isTrustError(err) || misdialled(err) })
}

// UnknownOutcomeError means that a write without a request id failed after it may have
// reached a member. So the client did not repeat it.
type UnknownOutcomeError struct {
	Member string
	Err    error
}

func (e *UnknownOutcomeError) Error() string {
	return fmt.Sprintf("%s: member %s: %s", ErrUnknownOutcome, e.Member, Sentence(e.Err))
}

// Unwrap returns ErrUnknownOutcome and the member's error.
func (e *UnknownOutcomeError) Unwrap() []error { return []error{ErrUnknownOutcome, e.Err} }

// GRPCStatus returns UNKNOWN. After UNAVAILABLE, the caller might repeat the write.
func (e *UnknownOutcomeError) GRPCStatus() *status.Status {
	return status.New(codes.Unknown, e.Error())
}
