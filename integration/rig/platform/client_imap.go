package platform

import (
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/testmail"
)

// Login connects to port 143, verifies the certificate, and logs in. The session may last for Bound.
func (c Client) Login(user, password string) (*testmail.IMAP, error) {
	s, err := c.dialer().IMAP(c.at("143"))
	if err != nil {
		return nil, err
	}
	err = s.StartTLS(c.Verifying())
	if err == nil {
		err = s.Login(user, password)
	}
	if err != nil {
		_ = s.Close() // the first error counts
		return nil, err
	}
	return s, s.SetDeadline(time.Now().Add(Bound))
}

// Read opens a user's inbox.
func (c Client) Read(user string) error { return c.session(user, (*testmail.IMAP).Select) }

// Save adds a message to a user's inbox, and reads it.
func (c Client) Save(user string) error {
	return c.session(user, func(s *testmail.IMAP) error {
		if err := s.Append(c.p.NewMessage(user, user).Text); err != nil {
			return err
		}
		return s.Do("SELECT INBOX", "FETCH * BODY[]")
	})
}

func (c Client) session(user string, work func(*testmail.IMAP) error) error {
	s, err := c.Login(user, accounts.Password)
	if err != nil {
		return err
	}
	defer func() { _ = s.Close() }()
	_ = s.SetDeadline(time.Now().Add(patience)) // a closed connection fails below
	if err := work(s); err != nil {
		return err
	}
	return s.Logout()
}
