package mailclient

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"os"
	"slices"
	"strings"
)

// mostLines limits the number of lines in an answer.
const mostLines = 1000

// These errors are for an answer that is too long.
var (
	ErrLongLine   = errors.New("a line without end")
	ErrLongAnswer = errors.New("an answer without end")
)

// ErrLineBreak means that a text would end its command early.
var ErrLineBreak = errors.New("a command must not have a line break")

// CommandError means that a command got no whole answer.
type CommandError struct {
	// Command is its first word. The arguments may be secret.
	Command string
	// Sent is false if writing it has failed.
	Sent bool
	Err  error
}

func (e *CommandError) Error() string { return e.Err.Error() }
func (e *CommandError) Unwrap() error { return e.Err }

// UnfinishedError means that an answer ended after some lines, and not by a timeout.
type UnfinishedError struct {
	LastLine string
	Err      error
}

func (e *UnfinishedError) Error() string { return e.Err.Error() }
func (e *UnfinishedError) Unwrap() error { return e.Err }

// Ask sends a command and returns the lines of the answer. Its error is a Refusal or a CommandError.
func (c *Conn) Ask(command string) ([]string, error) {
	verb := c.nextCommand(command)
	return c.exchange(verb, c.prefix()+command, c.protocol.ok)
}

// converse sends a command, and each further line when the server asks for it.
func (c *Conn) converse(command string, further ...string) error {
	verb := c.nextCommand(command)
	line := c.prefix() + command
	for _, next := range further {
		if _, err := c.exchange(verb, line, c.protocol.more); err != nil {
			return err
		}
		line = next
	}
	_, err := c.exchange(verb, line, c.protocol.ok)
	return err
}

// SendMessage sends a message in SMTP, after the server has accepted its sender and recipients.
func (c *Conn) SendMessage(message []byte) error {
	verb := c.nextCommand("DATA")
	if _, err := c.exchange(verb, verb, c.protocol.more); err != nil {
		return err
	}
	data := textproto.NewWriter(bufio.NewWriter(c)).DotWriter()
	_, _ = data.Write(message) // Close returns its error too
	if err := data.Close(); err != nil {
		return &CommandError{Command: verb, Err: err}
	}
	_, err := c.expect(verb, c.protocol.ok)
	return err
}

// nextCommand notes that a command begins, and returns its first word.
func (c *Conn) nextCommand(command string) (verb string) {
	c.tag++
	c.features = nil
	verb, _, _ = strings.Cut(command, " ")
	return verb
}

// prefix returns what stands before the current command.
func (c *Conn) prefix() string {
	if !c.protocol.tags {
		return ""
	}
	return fmt.Sprintf("p%d ", c.tag)
}

// exchange sends one line of a command. The last line of its answer must begin with want.
func (c *Conn) exchange(verb, line, want string) ([]string, error) {
	if err := c.WriteLine(line); err != nil {
		return nil, &CommandError{Command: verb, Err: err}
	}
	return c.expect(verb, want)
}

func (c *Conn) expect(verb, want string) ([]string, error) {
	lines, err := c.protocol.answer(c, verb)
	if err != nil {
		return nil, &CommandError{Command: verb, Sent: true, Err: err}
	}
	if !strings.HasPrefix(strings.ToUpper(lastOf(lines)), want) {
		return lines, c.refusal(verb, lines)
	}
	return lines, nil
}

// WriteLine sends one line.
func (c *Conn) WriteLine(line string) error {
	if strings.ContainsAny(line, "\r\n") {
		return ErrLineBreak
	}
	_, err := io.WriteString(c, line+"\r\n")
	return err
}

// ReadLine reads one line.
func (c *Conn) ReadLine() (string, error) {
	raw, err := c.in.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) {
		return "", ErrLongLine
	}
	if err != nil {
		return "", err
	}
	return strings.TrimRight(string(raw), "\r\n"), nil
}

// lines reads lines until isLast returns true.
func (c *Conn) lines(isLast func(line string) bool) ([]string, error) {
	var lines []string
	for range mostLines {
		line, err := c.ReadLine()
		if err != nil && len(lines) > 0 && !IsTimeout(err) {
			return nil, &UnfinishedError{LastLine: lastOf(lines), Err: err}
		}
		if err != nil {
			return nil, err
		}
		lines = append(lines, line)
		if isLast(line) {
			return lines, nil
		}
	}
	return nil, ErrLongAnswer
}

// IsTimeout reports whether an error comes from a time limit.
func IsTimeout(err error) bool {
	var n net.Error
	return errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, context.DeadlineExceeded) ||
		errors.As(err, &n) && n.Timeout()
}

func lastOf(lines []string) string { return lines[len(lines)-1] }

func beginsWithOneOf(line string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(line, prefix) })
}
