package users

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"strings"
	"time"

	"roster/integration/rig/accounts"
)

// patience is how long a client waits for an answer.
const patience = time.Minute

var errGoodbye = errors.New("the server said goodbye")

// session is a connection of IMAP.
type session struct {
	net.Conn
	in *bufio.Reader
}

func login(address, user string, limit time.Duration) (*session, error) {
	conn, err := net.DialTimeout("tcp", address+":143", limit)
	if err != nil {
		return nil, err
	}
	_ = conn.SetDeadline(time.Now().Add(limit))
	s := &session{conn, bufio.NewReader(conn)}
	if _, err = s.in.ReadString('\n'); err == nil {
		_, err = s.do("LOGIN " + user + " " + accounts.Password)
	}
	if err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("%s: %w", user, err)
	}
	return s, nil
}

// do sends commands one by one, and returns the lines of all answers.
func (s *session) do(commands ...string) (lines []string, err error) {
	for _, command := range commands {
		_, _ = io.WriteString(s, "a "+command+"\r\n") // after an error, a goodbye may still be there to read
		verb, _, _ := strings.Cut(command, " ")
		for line := ""; !strings.HasPrefix(line, "a OK"); lines = append(lines, line) {
			line, err = s.in.ReadString('\n')
			line = strings.TrimSpace(line)
			switch {
			case err != nil:
				return nil, fmt.Errorf("%s: %w", verb, err)
			case strings.HasPrefix(line, "* BYE") && verb == "LOGOUT":
				return lines, nil
			case strings.HasPrefix(line, "* BYE"):
				return nil, fmt.Errorf("%s: %w: %s", verb, errGoodbye, line)
			case strings.HasPrefix(line, "a NO"), strings.HasPrefix(line, "a BAD"):
				return nil, fmt.Errorf("%s: %s", verb, line)
			}
		}
	}
	return lines, nil
}

// work changes a mailbox and its index, and removes no delivered message.
func (s *session) work() error {
	const draft = "Subject: draft\r\n\r\ntext\r\n"
	_, err := s.do("SELECT INBOX", fmt.Sprintf("APPEND INBOX (\\Deleted) {%d+}\r\n%s", len(draft), draft),
		`UID STORE 1:* +FLAGS.SILENT (\Seen)`, "EXPUNGE", "LOGOUT")
	return err
}

// use logs in, and runs commands in the INBOX.
func use(address, user string, limit time.Duration, commands ...string) ([]string, error) {
	s, err := login(address, user, limit)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	return s.do(append(append([]string{"SELECT INBOX"}, commands...), "LOGOUT")...)
}

// idPrefix begins the last line of a message, so a message that is cut short counts as lost.
const idPrefix = "message "

// deliver makes one attempt of LMTP. sent reports whether the server may have got the whole message.
func deliver(address, user, id string) (sent bool, err error) {
	conn, err := net.DialTimeout("tcp", address+":24", patience)
	if err != nil {
		return false, err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(patience))
	text := textproto.NewConn(conn)
	message := "Subject: test\r\n\r\n" + strings.Repeat("Some text.\r\n", 100) + idPrefix + id + "\r\n."
	for _, step := range []struct {
		after int
		send  string
	}{{220, "LHLO mx.example.org"}, {250, "MAIL FROM:<sender@example.net>"}, {250, "RCPT TO:<" + user + ">"}, {250, "DATA"}, {354, message}} {
		if _, _, err := text.ReadResponse(step.after); err != nil {
			return false, err
		}
		_ = text.PrintfLine("%s", step.send) // the next read fails too
	}
	_, _, err = text.ReadResponse(250)
	_ = text.PrintfLine("QUIT")
	return true, err
}

func isBounce(err error) bool {
	var answer *textproto.Error
	return errors.As(err, &answer) && answer.Code >= 500
}
