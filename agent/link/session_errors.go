package link

import (
	"errors"
	"log/slog"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/client"
)

// memberError adds the member's address to an error, and removes the text that
// gRPC puts around a member's message.
type memberError struct {
	about string
	err   error
}

func (e *memberError) Error() string { return e.about + ": " + describeError(e.err) }
func (e *memberError) Unwrap() error { return e.err }

// describeError returns the text of an error for operators. If the agent's config causes
// the error, the text says how to fix the config.
func describeError(err error) string {
	switch {
	case errors.Is(err, client.ErrAsksForCertificate):
		return "the member asks for certificates: add `tls:` with ca, cert and key to the agent's config"
	case errors.Is(err, client.ErrWithoutCertificates):
		return "the member runs without certificates: take `tls:` out of the agent's config, or give the member its own"
	case errors.Is(err, client.ErrRaftPort):
		return "that is a member's raft port: use its API address in `members`"
	}
	return client.Sentence(err)
}

// refused reports whether a member answered and refused the session.
func refused(err error) bool {
	if many, ok := err.(interface{ Unwrap() []error }); ok {
		return slices.ContainsFunc(many.Unwrap(), refused)
	}
	var dial *client.DialError
	if errors.Is(err, ErrOtherCluster) || errors.As(err, &dial) {
		return true
	}
	switch status.Code(err) {
	case codes.AlreadyExists, codes.FailedPrecondition, codes.PermissionDenied, codes.Unauthenticated, codes.InvalidArgument:
		return true
	}
	return false
}

// sessionErrors logs why the agent has no session: at the first error, when the
// error changes, and once per repeatLogAfter.
type sessionErrors struct {
	logger *slog.Logger
	last   string
	at     time.Time
}

func (t *sessionErrors) log(err error) {
	text := err.Error()
	if text == t.last && time.Since(t.at) < repeatLogAfter {
		return
	}
	t.last, t.at = text, time.Now()
	t.logger.Warn("no session with any member; keeping the current set", "error", err)
}
