package agent

import (
	"errors"

	"roster/client"
)

// memberError adds the member's address to an error, and removes the text that
// gRPC puts around a member's message.
type memberError struct {
	about string
	err   error
}

func (e *memberError) Error() string { return e.about + ": " + sentence(e.err) }
func (e *memberError) Unwrap() error { return e.err }

// sentence returns client.Sentence, or the fix for the agent's config if that
// is the cause.
func sentence(err error) string {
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
