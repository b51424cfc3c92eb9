package client

import (
	"context"
	"errors"
	"strconv"
	"strings"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/client/identity"
	"roster/proto/readable"
)

// Domain is the domain of Roster's reasons in google.rpc.ErrorInfo.
const Domain = "roster"

// Exit codes of the CLI; see docs/reference/cli.md#exit-codes.
const (
	ExitOK       = 0
	ExitError    = 1
	ExitDeadline = 3
	ExitNoLeader = 4
	ExitBlocked  = 5
)

// Reason returns the reason that a member gave for an error, such as STALE_REVISION. It
// is empty if the member gave none.
func Reason(err error) string { return errorInfo(err).GetReason() }

// Arguments returns the arguments of that reason, such as the node that was not found.
func Arguments(err error) map[string]string { return errorInfo(err).GetMetadata() }

// errorInfo returns the details that a member has added to an error, or nil.
func errorInfo(err error) *errdetails.ErrorInfo {
	for _, d := range status.Convert(err).Details() {
		if info, ok := d.(*errdetails.ErrorInfo); ok && info.GetDomain() == Domain {
			return info
		}
	}
	return nil
}

// ExitCode returns the exit code of the CLI for an error.
func ExitCode(err error) int {
	var unanswered *UnansweredError
	switch {
	case err == nil:
		return ExitOK
	case status.Code(err) == codes.Unavailable && Reason(err) == NoLeader:
		return ExitNoLeader
	case errors.As(err, &unanswered) && unanswered.Unreachable():
		return ExitError
	case errors.Is(err, context.DeadlineExceeded), status.Code(err) == codes.DeadlineExceeded:
		return ExitDeadline
	}
	return ExitError
}

// Sentence returns an error as text for people: the member's own message without gRPC's
// prefix, and safe to print.
func Sentence(err error) string {
	if err == nil {
		return ""
	}
	return readable.Text(sentence(err))
}

func sentence(err error) string {
	var unanswered *UnansweredError
	var unknown *UnknownOutcomeError
	var dial *DialError
	if errors.As(err, &unanswered) || errors.As(err, &unknown) || errors.As(err, &dial) {
		// These errors are already readable sentences, including any text before them.
		return err.Error()
	}
	s, ok := status.FromError(err)
	if !ok || s.Code() == codes.OK {
		return err.Error()
	}
	text := withPlainFault(s.Message(), err)
	// grpc quotes the errors of the transport, once per layer.
	for {
		const desc = "connection error: desc = "
		inner, ok := strings.CutPrefix(text, desc)
		if !ok {
			break
		}
		if text, err = strconv.Unquote(inner); err != nil {
			text = inner
		}
	}
	text = strings.TrimPrefix(text, "transport: ")
	text = strings.TrimPrefix(text, "error while dialing: ")
	text = strings.TrimPrefix(text, "Error while dialing: ")
	text = strings.TrimPrefix(text, "authentication handshake failed: ")
	for alert, meaning := range alerts {
		if strings.Contains(text, alert) {
			return meaning + " (" + alert + ")"
		}
	}
	if hungUp(text) {
		return "it hung up, as a raft port does or a member that ends (" + text + ")"
	}
	return text
}

// alerts are the texts of crypto/tls when the other side refuses a connection, and what
// they mean here.
var alerts = map[string]string{
	"remote error: tls: bad certificate":                "the member refused this certificate: it is of another cluster, or its role is not accepted there",
	"remote error: tls: unknown certificate authority":  "the member refused this certificate: it was not issued by the cluster's authority",
	"remote error: tls: expired certificate":            "the member refused this certificate: it is not valid now",
	"remote error: tls: certificate required":           "the member asks for a certificate",
	"remote error: tls: protocol version not supported": "the member speaks TLS 1.3 only",
}

// isTrustError reports whether an error means that one side does not trust the other.
// grpc keeps only the text of a failed handshake.
func isTrustError(err error) bool {
	text := err.Error()
	for alert := range alerts {
		if strings.Contains(text, alert) {
			return true
		}
	}
	if errors.Is(err, ErrAsksForCertificate) || errors.Is(err, ErrWithoutCertificates) {
		return true
	}
	for _, sentinel := range []error{
		identity.ErrExpired, identity.ErrInvalid, identity.ErrUntrusted,
		identity.ErrWrongCluster, identity.ErrWrongRole, identity.ErrNoCertificate, identity.ErrOtherAuthority,
	} {
		if strings.Contains(text, sentinel.Error()) {
			return true
		}
	}
	return false
}
