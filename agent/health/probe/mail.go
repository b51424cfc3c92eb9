package probe

import (
	"errors"
	"strings"
	"time"

	"roster/internal/mail/mailclient"
	v1 "roster/proto/roster/v1"
)

// greet reads the greeting, and compares the port's use of TLS with the setting. It returns
// the errors of package mailclient as they are.
func (s *Session) greet() error {
	if err := s.conn.ReadGreeting(); err != nil {
		return err
	}
	configured := s.endpoint.GetTls()
	switch {
	case s.Encrypted():
		if configured != v1.Tls_TLS_IMPLICIT {
			return wrongTLS(configured, v1.Tls_TLS_IMPLICIT)
		}
		return nil
	case configured == v1.Tls_TLS_STARTTLS:
		offered, err := s.startTLS()
		if err == nil && !offered {
			err = wrongTLS(configured, v1.Tls_TLS_NONE)
		}
		return err
	case configured == v1.Tls_TLS_IMPLICIT:
		right := v1.Tls_TLS_NONE
		if offered, err := s.conn.OffersTLS(); err == nil && offered {
			right = v1.Tls_TLS_STARTTLS
		}
		return wrongTLS(configured, right)
	}
	return nil
}

// StartTLS starts TLS if the server offers it. It never sends a command that
// the server does not know.
func (s *Session) StartTLS() (offered bool, err error) {
	offered, err = s.startTLS()
	return offered, fromClient(err)
}

func (s *Session) startTLS() (offered bool, err error) {
	if s.Encrypted() {
		return true, nil
	}
	if offered, err = s.conn.OffersTLS(); err != nil || !offered {
		return offered, err
	}
	if err := s.conn.RequestTLS(); err != nil {
		return true, err
	}
	return true, s.handshake()
}

// Offers reports whether the server currently offers a feature. For SMTP, this
// also sends the EHLO that other commands need.
func (s *Session) Offers(feature string) (bool, error) {
	features, err := s.conn.Features()
	if err != nil {
		return false, fromClient(err)
	}
	return strings.Contains(strings.ToUpper(strings.Join(features, "\n")), feature), nil
}

// Ask sends a command and returns the lines of the answer. It returns an
// AnswerError if the server refuses the command.
func (s *Session) Ask(command string) ([]string, error) {
	lines, err := s.conn.Ask(command)
	return lines, fromClient(err)
}

// Login logs in to IMAP, POP3 or SMTP, by a mechanism that the server offers. It sends the password also
// without TLS. The error has an AnswerError if the server refuses.
func (s *Session) Login(user, password string) error {
	err := s.conn.Login(user, password)
	if refusal, is := errors.AsType[*mailclient.Refusal](err); is {
		return refused{answer: fromClient(refusal), refusal: refusal}
	}
	return fromClient(err)
}

// Close sends QUIT or LOGOUT, waits a short time for the answer, and closes the
// connection. The result of the probe is already known, so errors are ignored.
func (s *Session) Close() {
	s.stop()
	_ = s.conn.SetDeadline(time.Now().Add(goodbye))
	s.conn.SayGoodbye()
	_ = s.conn.Close()
}
