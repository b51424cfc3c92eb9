package probe

import (
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"

	"roster/internal/mail/mailclient"
)

// AnswerError means that the server refused a command.
type AnswerError struct {
	// Command is the command's first word.
	Command string
	// Answer is the last line of the answer, without IMAP's tag.
	Answer string
}

func (e *AnswerError) Error() string { return fmt.Sprintf("%s: %v", e.Command, unexpected(e.Answer)) }

// Is makes errors.Is(err, ErrAnswer) true.
func (e *AnswerError) Is(target error) bool { return target == ErrAnswer }

// refused is the error for an answer that also says whom it is about.
type refused struct {
	answer  error
	refusal *mailclient.Refusal
}

func (e refused) Error() string   { return e.answer.Error() }
func (e refused) Unwrap() []error { return []error{e.answer, e.refusal} }

// fromClient turns an error of package mailclient into one of this package. Others stay as they are.
func fromClient(err error) error {
	if refusal, is := errors.AsType[*mailclient.Refusal](err); is {
		if refusal.Command == "" {
			return refused{answer: unexpected(refusal.LastLine), refusal: refusal}
		}
		return &AnswerError{Command: refusal.Command, Answer: refusal.LastLine}
	}
	if failed, is := errors.AsType[*mailclient.CommandError](err); is {
		cause := fromClient(failed.Err)
		if failed.Sent && isClosed(cause) {
			cause = fmt.Errorf("%w: it closed the connection", ErrAnswer)
		}
		return fmt.Errorf("%s: %w", failed.Command, classify(cause))
	}
	if unfinished, is := errors.AsType[*mailclient.UnfinishedError](err); is {
		return unexpected(unfinished.LastLine)
	}
	if errors.Is(err, mailclient.ErrLongLine) || errors.Is(err, mailclient.ErrLongAnswer) {
		return fmt.Errorf("%w: %w", ErrAnswer, err)
	}
	return err
}

// fromOpening is like fromClient. It adds errLimited or errPolicy to a refusal that is aimed at this host.
func fromOpening(err error) error {
	refusal, is := errors.AsType[*mailclient.Refusal](err)
	switch {
	case is && refusal.About == mailclient.Limit:
		return fmt.Errorf("%w: %w", errLimited, refused{answer: fromClient(err), refusal: refusal})
	case is && refusal.About == mailclient.Policy:
		return fmt.Errorf("%w: %w", errPolicy, refused{answer: fromClient(err), refusal: refusal})
	}
	return fromClient(err)
}

// isClosed reports whether the server closed the connection.
func isClosed(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.ErrClosedPipe) ||
		errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNABORTED)
}

func unexpected(got string) error {
	const most = 120
	if len(got) > most {
		got = got[:most] + "…"
	}
	return fmt.Errorf("%w: %q", ErrAnswer, got)
}

// classify wraps err in one of this package's errors. It removes addresses,
// because a random client port would make each error look new.
func classify(err error) error {
	if errors.Is(err, ErrAnswer) || errors.Is(err, ErrTimeout) || errors.Is(err, ErrUnknown) {
		return err
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = fmt.Errorf("%s: %w", op.Op, op.Err)
	}
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return fmt.Errorf("%w (%w)", ErrRefused, err)
	case mailclient.IsTimeout(err):
		return fmt.Errorf("%w (%w)", ErrTimeout, err)
	case isClosed(err):
		return fmt.Errorf("%w (%w)", ErrClosed, err)
	}
	return err
}
