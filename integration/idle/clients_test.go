package idle

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"roster/integration/rig/daemons"
)

// session is a logged-in IMAP session.
type session struct {
	net.Conn
	in *bufio.Reader
}

func login(address, user string) (*session, error) {
	conn, err := net.DialTimeout("tcp", address, bound)
	if err != nil {
		return nil, err
	}
	s := &session{conn, bufio.NewReader(conn)}
	for _, step := range [][2]string{{"", "* OK"}, {"a LOGIN " + user + " " + daemons.Password + "\r\n", "a OK"}, {"b SELECT INBOX\r\n", "b OK"}} {
		if err := s.ask(step[0], step[1]); err != nil {
			return nil, errors.Join(err, conn.Close())
		}
	}
	return s, nil
}

// ask sends text, and reads up to a line with a prefix. It fails if the server refuses the command.
func (s *session) ask(text, prefix string) error {
	tag, _, _ := strings.Cut(text, " ")
	_ = s.SetDeadline(time.Now().Add(bound))
	if _, err := io.WriteString(s, text); err != nil {
		return err
	}
	for {
		line, err := s.in.ReadString('\n')
		if err != nil {
			return fmt.Errorf("waiting for %q: %w", prefix, err)
		}
		if strings.HasPrefix(line, prefix) {
			return s.SetDeadline(time.Time{})
		}
		if strings.HasPrefix(line, tag+" NO") || strings.HasPrefix(line, tag+" BAD") {
			return fmt.Errorf("waiting for %q, the server said %q", prefix, line)
		}
	}
}

func (s *session) idle() error { return s.ask("c IDLE\r\n", "+ ") }

// wait returns when the session has ended, and reports whether the server said goodbye.
func (s *session) wait() (goodbye bool) {
	text, _ := io.ReadAll(s.in) // a reset is an end too
	_ = s.Close()
	return bytes.Contains(text, []byte("* BYE"))
}

// upload appends a message, one piece each second, and returns when the server has confirmed it.
func (s *session) upload(message []byte, seconds int) error {
	if err := s.ask(fmt.Sprintf("d APPEND INBOX {%d}\r\n", len(message)), "+ "); err != nil {
		return err
	}
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for piece := range slices.Chunk(message, len(message)/seconds+1) {
		<-tick.C
		if _, err := s.Write(piece); err != nil {
			return err
		}
	}
	return s.ask("\r\n", "d OK")
}
