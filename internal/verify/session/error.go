package session

import (
	"errors"
	"io"
	"regexp"
	"syscall"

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

// The codes are those of RFC 5530, 2449 and 3206. Some servers have only words.
var (
	ofPassword = regexp.MustCompile(`(?i)\[(AUTHENTICATIONFAILED|AUTH)\]`)
	ofLimit    = regexp.MustCompile(`(?i)\[(LIMIT|IN-?USE|LOGIN-DELAY)\]|maximum number of connections|too many (concurrent|connections|requests)`)
	ofServer   = regexp.MustCompile(`(?i)\[(SERVERBUG|CONTACTADMIN|SYS/\w+)\]|unavailable|temporar|internal`)
)

// refusedLogin returns the meaning of an IMAP or POP3 server's refusal. An unclear one means a wrong
// password, because more attempts could lock the account.
func refusedLogin(answer string) error {
	switch {
	case ofPassword.MatchString(answer):
	case ofLimit.MatchString(answer):
		return &Error{Obstacle: callerRefused, Answer: answer}
	case ofServer.MatchString(answer):
		return &Error{Answer: answer}
	}
	return &Error{Cause: WrongPassword, Answer: answer}
}
