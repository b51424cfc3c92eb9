package platform

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"net"
	"strings"
	"time"

	"roster/integration/rig/accounts"
)

// Session is an IMAP session.
type Session struct{ net.Conn }

// Login connects to port 143, verifies the certificate, and logs in. The session may last for Bound.
func (c Client) Login(user, password string) (Session, error) {
	plain, err := c.Dial("143")
	if err != nil {
		return Session{}, err
	}
	secure := Session{tls.Client(plain, c.Verifying())}
	err = Session{plain}.Do("STARTTLS")
	if err == nil {
		err = secure.Do("LOGIN " + user + " " + password)
	}
	if err != nil {
		_ = plain.Close() // the first error counts
		return Session{}, err
	}
	return secure, secure.SetDeadline(time.Now().Add(Bound))
}

// Do sends a command, and returns an error unless the answer is OK.
func (s Session) Do(command string) error {
	verb, _, _ := strings.Cut(command, " ")
	_, err := fmt.Fprintf(s, "a %s\r\n", command)
	line := ""
	for in := bufio.NewReader(s); err == nil && !strings.HasPrefix(line, "a "); {
		line, err = in.ReadString('\n')
	}
	if err != nil {
		return fmt.Errorf("IMAP %s: %w", verb, err)
	}
	if !strings.HasPrefix(line, "a OK") {
		return fmt.Errorf("IMAP %s: %s", verb, strings.TrimSpace(line))
	}
	return nil
}

// Read opens a user's inbox.
func (c Client) Read(user string) error { return c.session(user, "SELECT INBOX", "LOGOUT") }

// Save adds a message to a user's inbox, and reads it.
func (c Client) Save(user string) error {
	text := c.p.NewMessage(user, user).Text
	return c.session(user, fmt.Sprintf("APPEND INBOX {%d+}\r\n%s", len(text), text), "SELECT INBOX", "FETCH * BODY[]", "LOGOUT")
}

func (c Client) session(user string, commands ...string) error {
	s, err := c.Login(user, accounts.Password)
	if err != nil {
		return err
	}
	defer func() { _ = s.Close() }()
	_ = s.SetDeadline(time.Now().Add(patience)) // a closed connection fails below
	for _, command := range commands {
		if err := s.Do(command); err != nil {
			return err
		}
	}
	return nil
}
