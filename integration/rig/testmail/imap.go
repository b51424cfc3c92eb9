package testmail

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
)

// ErrGoodbye means that an IMAP server has ended the session with BYE.
var ErrGoodbye = errors.New("the server said goodbye")

// IMAP is a session of IMAP.
type IMAP struct {
	*Conn
	// Messages is the size of the inbox at the time of Select.
	Messages int

	// commands counts the commands, and verb is that of the last one.
	commands int
	verb     string
}

// IMAP connects, and reads the greeting.
func (d Dialer) IMAP(address string) (*IMAP, error) {
	c, err := d.Open(address)
	if err != nil {
		return nil, err
	}
	return c.IMAP()
}

// IMAP reads the greeting on a new connection.
func (c *Conn) IMAP() (*IMAP, error) {
	defer c.limit()()
	line, err := c.ReadLine()
	if err != nil {
		return nil, c.closeAfter(fmt.Errorf("IMAP greeting: %w", err))
	}
	if !strings.HasPrefix(line, "* OK") {
		return nil, c.closeAfter(fmt.Errorf("IMAP greeting: %s", line))
	}
	return &IMAP{Conn: c}, nil
}

// Login connects, and logs in.
func (d Dialer) Login(address, user, password string) (*IMAP, error) {
	s, err := d.IMAP(address)
	if err != nil {
		return nil, err
	}
	if err := s.Login(user, password); err != nil {
		return nil, s.closeAfter(err)
	}
	return s, nil
}

// Inbox connects, logs in, and selects the inbox.
func (d Dialer) Inbox(address, user, password string) (*IMAP, error) {
	s, err := d.Login(address, user, password)
	if err != nil {
		return nil, err
	}
	if err := s.Select(); err != nil {
		return nil, s.closeAfter(err)
	}
	return s, nil
}

// StartTLS continues with TLS.
func (s *IMAP) StartTLS(config *tls.Config) error {
	if err := s.Do("STARTTLS"); err != nil {
		return err
	}
	return s.Secure(config)
}

// Login logs in. Without it, Dovecot ends the session after three minutes.
func (s *IMAP) Login(user, password string) error {
	if err := s.Do(fmt.Sprintf("LOGIN %s %q", user, password)); err != nil {
		return fmt.Errorf("%s: %w", user, err)
	}
	return nil
}

// Select opens the inbox.
func (s *IMAP) Select() error {
	lines, err := s.Ask("SELECT INBOX")
	for _, line := range lines {
		if strings.HasSuffix(line, " EXISTS") {
			_, _ = fmt.Sscanf(line, "* %d", &s.Messages) // another line leaves the number as it is
		}
	}
	return err
}

// Append adds a message to the inbox.
func (s *IMAP) Append(message string, flags ...string) error {
	command := "APPEND INBOX"
	if len(flags) > 0 {
		command += " (" + strings.Join(flags, " ") + ")"
	}
	return s.Do(fmt.Sprintf("%s {%d+}\r\n%s", command, len(message), message))
}

// Logout ends the session properly. It closes the connection in any case.
func (s *IMAP) Logout() error { return s.closeAfter(s.Do("LOGOUT")) }

// Do sends commands one by one, until the answer to one is not OK.
func (s *IMAP) Do(commands ...string) error {
	for _, command := range commands {
		if _, err := s.Ask(command); err != nil {
			return err
		}
	}
	return nil
}

// Ask sends a command, and returns the lines before its OK.
func (s *IMAP) Ask(command string) ([]string, error) {
	line := s.next(command)
	return s.exchange(line, s.tag()+"OK")
}

// Begin sends the first line of a command such as IDLE, and returns when the server waits for the rest.
func (s *IMAP) Begin(command string) error {
	_, err := s.exchange(s.next(command), "+")
	return err
}

// Finish sends the last line of the command that has begun, such as DONE, and waits for the OK.
func (s *IMAP) Finish(line string) error {
	_, err := s.exchange(line, s.tag()+"OK")
	return err
}

// AwaitEnd reads until the connection ends, and closes it. The result is never nil, and is ErrGoodbye
// after a BYE. Patience does not apply.
func (s *IMAP) AwaitEnd() error {
	var goodbye error
	for {
		line, err := s.ReadLine()
		if isGoodbye(line) {
			goodbye = fmt.Errorf("%w: %s", ErrGoodbye, line)
		}
		if err != nil {
			return s.closeAfter(cmp.Or(goodbye, err))
		}
	}
}

// EndsWithGoodbye is like AwaitEnd, and reports whether the server said BYE.
func (s *IMAP) EndsWithGoodbye() bool { return errors.Is(s.AwaitEnd(), ErrGoodbye) }

// next gives a new tag to a command.
func (s *IMAP) next(command string) string {
	s.commands++
	s.verb = verbOf(command)
	return s.tag() + command
}

func (s *IMAP) tag() string { return fmt.Sprintf("a%d ", s.commands) }

// exchange sends a line, and returns the lines before the first one that begins with want.
func (s *IMAP) exchange(send, want string) (lines []string, _ error) {
	defer s.limit()()
	// If the server has ended the session, the write may fail while its BYE is still there to read.
	failure := s.WriteLine(send)
	for {
		line, err := s.ReadLine()
		switch {
		case err != nil:
			return nil, fmt.Errorf("IMAP %s: %w", s.verb, cmp.Or(failure, err))
		case strings.HasPrefix(line, want):
			return lines, nil
		case strings.HasPrefix(line, s.tag()):
			return nil, fmt.Errorf("IMAP %s: %s", s.verb, line)
		case isGoodbye(line):
			failure = fmt.Errorf("%w: %s", ErrGoodbye, line)
			if s.verb != "LOGOUT" { // its OK follows the BYE
				return nil, fmt.Errorf("IMAP %s: %w", s.verb, failure)
			}
		}
		lines = append(lines, line)
	}
}

func isGoodbye(line string) bool { return strings.HasPrefix(line, "* BYE") }
