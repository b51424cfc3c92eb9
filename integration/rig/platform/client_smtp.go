package platform

import (
	"crypto/tls"
	"fmt"

	"roster/integration/rig/accounts"
	"roster/integration/rig/testmail"
)

// HandIn gives a message to port 25. Like most mail servers, it accepts any certificate.
// testmail.Code returns the code of a refusal.
func (c Client) HandIn(m Message) error {
	if err := c.transfer("25", testmail.AnyCertificate(), "", m); err != nil {
		return fmt.Errorf("port 25: %w", err)
	}
	return nil
}

// Submit verifies the certificate of port 587, logs in as the sender, and gives it a message.
func (c Client) Submit(m Message) error {
	if err := c.transfer("587", c.Verifying(), m.From, m); err != nil {
		return fmt.Errorf("port 587: %w", err)
	}
	return nil
}

// transfer sends a message over TLS. It logs in first, unless user is empty.
func (c Client) transfer(port string, secure *tls.Config, user string, m Message) error {
	s, err := c.dialer().SMTP(c.at(port))
	if err != nil {
		return err
	}
	defer func() { _ = s.Quit() }() // the message has its answer by then
	if err := s.StartTLS(secure); err != nil {
		return err
	}
	if user != "" {
		if err := s.Login(user, accounts.Password); err != nil {
			return err
		}
	}
	return s.Send(m.From, m.To, m.Text)
}
