package testmail

import (
	"fmt"
	"testing"
	"time"

	"roster/integration/rig/accounts"
)

// Inbox returns a session in the inbox of a user of package accounts.
func Inbox(address, user string) (*IMAP, error) {
	return Dialer{}.Inbox(address, user, accounts.Password)
}

// Visit opens the inbox of a user of package accounts, and logs out.
func Visit(address, user string) error {
	s, err := Inbox(address, user)
	if err != nil {
		return err
	}
	return s.Logout()
}

// Hold returns an IMAP session that has not logged in. A drain waits for it, until it is closed or the test ends.
func Hold(t testing.TB, address string) *IMAP {
	t.Helper()
	s, err := Dialer{}.IMAP(address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() }) // the test may have closed it
	return s
}

// Greet returns an SMTP session after EHLO.
func Greet(address string) (*SMTP, error) { return Dialer{}.SMTP(address) }

// SendSubject sends a small message with a subject.
func (s *SMTP) SendSubject(to, subject string) error {
	const from = "sender@example.org"
	return s.Send(from, to, "From: "+from+"\r\nTo: "+to+"\r\nSubject: "+subject+"\r\n\r\nA mail from a test.\r\n")
}

// SendMail sends a small message in a session of its own.
func SendMail(address, to, subject string) error {
	s, err := Greet(address)
	if err != nil {
		return err
	}
	if err := s.SendSubject(to, subject); err != nil {
		return s.closeAfter(err)
	}
	return s.Quit()
}

// Closed returns an error if an address accepts a connection.
func Closed(address string) error {
	c, err := Dialer{Patience: 5 * time.Second}.Open(address)
	if err != nil {
		return nil
	}
	return c.closeAfter(fmt.Errorf("%s is open", address))
}
