// Package session opens an IMAP connection and keeps it open, as a mail client does. A
// drain waits as long as the connection is open. The package knows an address, and must
// not know the cluster. Only one goroutine may use a Session.
package session

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"
)

// answerWithin is much longer than a server on this machine needs.
const answerWithin = 20 * time.Second

// Session is an open IMAP connection.
type Session struct {
	conn net.Conn
	in   *bufio.Reader
	tag  int
}

// Open connects and reads the greeting.
func Open(t testing.TB, address string) *Session {
	t.Helper()
	conn, err := net.DialTimeout("tcp", address, answerWithin)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() }) // closed with the test
	s := &Session{conn: conn, in: bufio.NewReader(conn)}
	if _, err := s.in.ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	return s
}

// Ping sends a command, and returns an error if the server does not accept it.
func (s *Session) Ping() error { return s.do("NOOP") }

// Login logs in. Without it, Dovecot ends the session after three minutes.
func (s *Session) Login(user, password string) error { return s.do("LOGIN " + user + " " + password) }

func (s *Session) do(command string) error {
	s.tag++
	tag := fmt.Sprintf("a%d", s.tag)
	if err := s.conn.SetDeadline(time.Now().Add(answerWithin)); err != nil {
		return err
	}
	if _, err := fmt.Fprintf(s.conn, "%s %s\r\n", tag, command); err != nil {
		return err
	}
	for {
		line, err := s.in.ReadString('\n')
		if err != nil {
			return fmt.Errorf("the session ended: %w", err)
		}
		if strings.HasPrefix(line, "* BYE") {
			return fmt.Errorf("the session ended: %q", line)
		}
		if strings.HasPrefix(line, tag+" OK") {
			return nil
		}
		if strings.HasPrefix(line, tag+" ") {
			return fmt.Errorf("the server answers %q", line)
		}
	}
}

// End closes the connection without a logout.
func (s *Session) End() { _ = s.conn.Close() } // no command is in progress
