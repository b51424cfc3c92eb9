package session

import (
	"errors"
	"io"
	"syscall"

	"roster/internal/mail/mailclient"
	v1 "roster/proto/roster/v1"
)

const (
	stepConnect  = v1.VerifyStep_VERIFY_STEP_CONNECT
	stepGreeting = v1.VerifyStep_VERIFY_STEP_GREETING
	stepTLS      = v1.VerifyStep_VERIFY_STEP_TLS
	stepLogin    = v1.VerifyStep_VERIFY_STEP_LOGIN
	stepSend     = v1.VerifyStep_VERIFY_STEP_SEND
	stepRead     = v1.VerifyStep_VERIFY_STEP_READ
	stepIdle     = v1.VerifyStep_VERIFY_STEP_IDLE
	stepWrite    = v1.VerifyStep_VERIFY_STEP_WRITE
	stepDelete   = v1.VerifyStep_VERIFY_STEP_DELETE

	unreachable   = v1.VerifyObstacle_VERIFY_OBSTACLE_UNREACHABLE
	untrusted     = v1.VerifyObstacle_VERIFY_OBSTACLE_UNTRUSTED
	callerRefused = v1.VerifyObstacle_VERIFY_OBSTACLE_CALLER_REFUSED
	unsupported   = v1.VerifyObstacle_VERIFY_OBSTACLE_UNSUPPORTED
)

// Cause tells some failures apart.
type Cause uint8

const (
	// WrongPassword means that the server has refused the login, and named no fault of its own.
	WrongPassword Cause = iota + 1
	// Silent means that the server did not answer in time.
	Silent
	// Closed means that the server closed the connection without an answer.
	Closed
)

// Error says why a user's work ended.
type Error struct {
	Step v1.VerifyStep
	// Obstacle is set if the step was not tried. Otherwise it has failed.
	Obstacle v1.VerifyObstacle
	Cause    Cause
	// Answer may have any text of the server, even the password.
	Answer string
}

// Error returns the answer.
func (e *Error) Error() string { return e.Answer }

// Explain returns the details of an error. For nil, it returns the zero value.
func Explain(err error) Error {
	if known, is := errors.AsType[*Error](err); is {
		return *known
	}
	if refusal, is := errors.AsType[*mailclient.Refusal](err); is {
		return ofRefusal(refusal)
	}
	if _, is := errors.AsType[mailclient.UnsupportedError](err); is {
		return Error{Obstacle: unsupported, Answer: err.Error()}
	}
	for _, end := range []error{io.EOF, io.ErrUnexpectedEOF, syscall.ECONNRESET, syscall.EPIPE} {
		if errors.Is(err, end) {
			return Error{Cause: Closed, Answer: "the server closed the connection"}
		}
	}
	if err != nil {
		return Error{Answer: err.Error()}
	}
	return Error{}
}

func ofRefusal(r *mailclient.Refusal) Error {
	switch {
	case r.About == mailclient.Password:
		return Error{Cause: WrongPassword, Answer: r.Text}
	case r.OnlyForCaller:
		return Error{Obstacle: callerRefused, Answer: r.Text}
	}
	return Error{Answer: r.Text}
}

// at gives an error a step, unless it has one.
func at(step v1.VerifyStep, err error) error {
	if err == nil {
		return nil
	}
	e := Explain(err)
	if e.Step == v1.VerifyStep_VERIFY_STEP_UNSPECIFIED {
		e.Step = step
	}
	return &e
}

var errContent = errors.New("the server returned other content than was written")
