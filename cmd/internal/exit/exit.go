// Package exit owns the program's exit codes and the form of errors for users and scripts.
// It knows gRPC's codes, and must not know any command. It has no state; all
// functions are safe for concurrent use.
package exit

import (
	"context"
	"errors"
	"regexp"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/client"
)

// Exit codes of every command except `status --check` and `verify`, which use the codes of
// monitoring plugins.
const (
	// OK means success.
	OK = client.ExitOK
	// Failed means that the request was refused, that no member could be
	// reached, or that the usage was wrong.
	Failed = client.ExitError
	// Changes means that a plan has changes, or that a promise is not kept. It is
	// used only with --detailed-exitcode. For ok-to-stop, it means no.
	Changes = 2
	// Deadline means that the --timeout passed.
	Deadline = client.ExitDeadline
	// NoLeader means that the members have no leader.
	NoLeader = client.ExitNoLeader
	// Blocked means that the goal of --wait cannot be reached until an operator does
	// something.
	Blocked = client.ExitBlocked
	// Over means that the member has left its cluster, so another start does
	// not help. The systemd unit does not restart the member after this code.
	Over = 6
)

// Coded is an error with its own exit code. Err is nil if the message was
// already printed.
type Coded struct {
	Code int
	Err  error
}

// Error returns the text of the wrapped error.
func (c *Coded) Error() string {
	if c.Err == nil {
		return ""
	}
	return c.Err.Error()
}

// Unwrap returns the wrapped error.
func (c *Coded) Unwrap() error { return c.Err }

// With adds an exit code to err.
func With(code int, err error) error { return &Coded{Code: code, Err: err} }

// Quiet returns an error with an exit code and no message.
func Quiet(code int) error { return &Coded{Code: code} }

// Code returns the exit code for an error: its own, or the one that the client
// library has for it.
func Code(err error) int {
	if coded, ok := errors.AsType[*Coded](err); ok {
		return coded.Code
	}
	return client.ExitCode(err)
}

// Sentence returns the text of an error for users. It is the member's own
// message without gRPC's additions. It returns "" if there is nothing to print.
func Sentence(err error) string {
	if err == nil {
		return ""
	}
	if errors.Is(err, context.Canceled) || status.Code(err) == codes.Canceled {
		return "stopped"
	}
	text := wrapping.ReplaceAllString(client.Sentence(err), "")
	// gRPC's text for a deadline depends on which side noticed it first.
	if status.Code(err) == codes.DeadlineExceeded && strings.Contains(text, "context deadline exceeded") {
		return "the deadline passed before a member answered"
	}
	return text
}

// Advice returns the lines that follow the error with which a command ends, if no member answered.
// It returns "" for other errors, and if the cause is a certificate or the wrong port.
// guessed means that the user has named no cluster, so its members may well run.
func Advice(err error, guessed bool) string {
	unanswered, is := errors.AsType[*client.UnansweredError](err)
	if !is && status.Code(err) == codes.DeadlineExceeded {
		return "\n  fix: the member may be busy; try again with a longer --timeout"
	}
	_, misdialled := errors.AsType[*client.DialError](err)
	if !is || misdialled || client.Reason(unanswered) == client.NoLeader {
		return ""
	}
	if code := status.Code(unanswered); code != codes.Unavailable && code != codes.DeadlineExceeded {
		return ""
	}
	if guessed {
		return "\n  this user has no context, so only the default address was tried" +
			"\n  if the members are down and a pool has `users`, do not reboot a node: its users would stay offline" +
			"\n  fix: work on an admin's host, or copy a folder of `roster user create` to ~/.config/roster." +
			" If a member should run at that address, start it"
	}
	return "\n  nodes keep serving without the members" +
		"\n  if a pool has `users`, do not reboot a node: its users would stay offline until the members are back" +
		"\n  fix: try each member with --member; if one does not run, `systemctl start roster-server` there"
}

// wrapping matches the text that gRPC adds before a message.
var wrapping = regexp.MustCompile(`rpc error: code = \w+ desc = `)
