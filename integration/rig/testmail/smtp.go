package testmail

import (
	"bufio"
	"cmp"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/textproto"
)

// SMTP is a session of SMTP or LMTP. Code tells a refusal from other errors.
type SMTP struct {
	*Conn
	hello string
}

// SMTP connects, reads the greeting, and sends EHLO.
func (d Dialer) SMTP(address string) (*SMTP, error) { return d.greet(address, "EHLO") }

// LMTP is like SMTP, and sends LHLO.
func (d Dialer) LMTP(address string) (*SMTP, error) { return d.greet(address, "LHLO") }

func (d Dialer) greet(address, verb string) (*SMTP, error) {
	c, err := d.Open(address)
	if err != nil {
		return nil, err
	}
	defer c.limit()()
	s := &SMTP{Conn: c, hello: verb + " " + cmp.Or(d.Name, "client.example.test")}
	if err := s.answer(220, "greeting"); err != nil {
		return nil, c.closeAfter(err)
	}
	if err := s.Do(250, s.hello); err != nil {
		return nil, c.closeAfter(err)
	}
	return s, nil
}

// Code returns the code with which a server has refused a command, or 0 for any other error.
func Code(err error) int {
	if refusal, ok := errors.AsType[*textproto.Error](err); ok {
		return refusal.Code
	}
	return 0
}

// StartTLS continues with TLS.
func (s *SMTP) StartTLS(config *tls.Config) error {
	if err := s.Do(220, "STARTTLS"); err != nil {
		return err
	}
	if err := s.Secure(config); err != nil {
		return err
	}
	return s.Do(250, s.hello)
}

// Login logs in with the mechanism PLAIN.
func (s *SMTP) Login(user, password string) error {
	return s.Do(235, "AUTH PLAIN "+base64.StdEncoding.EncodeToString([]byte("\x00"+user+"\x00"+password)))
}

// Send sends a message to one recipient. Nil means that the server has accepted it.
func (s *SMTP) Send(from, to, message string) error {
	if err := s.Begin(from, to); err != nil {
		return err
	}
	return s.Finish(message)
}

// Begin is the first part of Send. It returns when the server waits for the message.
func (s *SMTP) Begin(from, to string) error {
	if err := s.Do(250, "MAIL FROM:<"+from+">"); err != nil {
		return err
	}
	if err := s.Do(250, "RCPT TO:<"+to+">"); err != nil {
		return err
	}
	return s.Do(354, "DATA")
}

// Finish is the second part of Send. After an error without a code, the server may have the message.
func (s *SMTP) Finish(message string) error {
	defer s.limit()()
	data := textproto.NewWriter(bufio.NewWriter(s)).DotWriter()
	_, err := io.WriteString(data, message)
	if err := errors.Join(err, data.Close()); err != nil {
		return fmt.Errorf("SMTP message: %w", err)
	}
	return s.answer(250, "message")
}

// Quit ends the session properly. It closes the connection in any case.
func (s *SMTP) Quit() error { return s.closeAfter(s.Do(221, "QUIT")) }

// Do sends a command, and returns an error unless the answer has this code.
func (s *SMTP) Do(code int, command string) error {
	defer s.limit()()
	if err := s.WriteLine(command); err != nil {
		return fmt.Errorf("SMTP %s: %w", verbOf(command), err)
	}
	return s.answer(code, verbOf(command))
}

func (s *SMTP) answer(code int, step string) error {
	if _, _, err := s.in.ReadResponse(code); err != nil {
		return fmt.Errorf("SMTP %s: %w", step, err)
	}
	return nil
}
