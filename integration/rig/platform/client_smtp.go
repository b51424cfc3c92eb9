package platform

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/smtp"

	"roster/integration/rig/accounts"
)

// HandIn gives a message to port 25. Like most mail servers, it accepts any certificate.
// A refusal is a *textproto.Error.
func (c Client) HandIn(m Message) error {
	if err := c.transfer("25", &tls.Config{InsecureSkipVerify: true}, nil, m); err != nil {
		return fmt.Errorf("port 25: %w", err)
	}
	return nil
}

// Submit verifies the certificate of port 587, logs in as the sender, and gives it a message.
func (c Client) Submit(m Message) error {
	if err := c.transfer("587", c.Verifying(), smtp.PlainAuth("", m.From, accounts.Password, PublicName), m); err != nil {
		return fmt.Errorf("port 587: %w", err)
	}
	return nil
}

func (c Client) transfer(port string, secure *tls.Config, login smtp.Auth, m Message) error {
	conn, err := c.Dial(port)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	session, err := smtp.NewClient(conn, PublicName)
	if err != nil {
		return err
	}
	defer func() { _ = session.Quit() }() // the message has its answer by then
	if err := session.Hello("mx.far.test"); err != nil {
		return err
	}
	if err := session.StartTLS(secure); err != nil {
		return err
	}
	if login != nil {
		if err := session.Auth(login); err != nil {
			return err
		}
	}
	return m.sendIn(session)
}

func (m Message) sendIn(session *smtp.Client) error {
	if err := session.Mail(m.From); err != nil {
		return err
	}
	if err := session.Rcpt(m.To); err != nil {
		return err
	}
	data, err := session.Data()
	if err != nil {
		return err
	}
	if _, err := io.WriteString(data, m.Text); err != nil {
		return err
	}
	return data.Close()
}
