package mailbox

import (
	"errors"
	"io"
	"net"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"roster/agent/daemon/builtin"
)

const maxRecipients = 1000

func (s *Server) serveSMTP(session builtin.Session) {
	server := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) {
		return smtpSession{server: s, Session: session}, nil
	}))
	server.Domain, server.ErrorLog = hostname, noLog
	server.LMTP = session.Service == "lmtp"
	server.AllowInsecureAuth = session.Service == "submission"
	server.MaxLineLength, server.MaxRecipients = maxLine, maxRecipients
	server.ReadTimeout, server.WriteTimeout = maxSilence, time.Minute
	serveOne(session.Conn, server.Serve)
}

type smtpSession struct {
	builtin.Session
	server *Server
}

var _ smtp.AuthSession = smtpSession{}

func (smtpSession) AuthMechanisms() []string { return []string{sasl.Plain} }

func (smtpSession) Auth(mechanism string) (sasl.Server, error) {
	if mechanism != sasl.Plain {
		return nil, smtp.ErrAuthUnknownMechanism
	}
	return sasl.NewPlainServer(func(_, user, password string) error {
		if !acceptsLogin(user, password) {
			return smtp.ErrAuthFailed
		}
		return nil
	}), nil
}

// Mail ends the session if the service drains. A transaction that has begun can finish.
func (s smtpSession) Mail(string, *smtp.MailOptions) error {
	if s.Open.Err() == nil {
		return nil
	}
	// The library would keep the connection after a 421.
	_ = s.Conn.SetWriteDeadline(time.Now().Add(time.Minute)) // the write shows a closed connection
	_, err := io.WriteString(s.Conn, "421 4.3.2 "+hostname+" is draining, try again\r\n")
	return errors.Join(err, s.Conn.Close(), net.ErrClosed)
}

func (s smtpSession) Rcpt(string, *smtp.RcptOptions) error {
	_, err := s.server.open()
	return temporary(err)
}

// Data stores a message. It accepts and drops one that is too large, since scripts may send any size.
func (s smtpSession) Data(r io.Reader) error {
	text, err := io.ReadAll(io.LimitReader(r, maxMessageSize+1))
	if err != nil {
		return err
	}
	if _, err := io.Copy(io.Discard, r); err != nil {
		return err
	}
	store, err := s.server.open()
	if err == nil && len(text) <= maxMessageSize {
		_, err = store.add(text, &imap.AppendOptions{})
	}
	return temporary(err)
}

func (smtpSession) Reset()        {}
func (smtpSession) Logout() error { return nil }

// temporary returns the reply for an error of the store, or nil.
func temporary(err error) error {
	if err == nil {
		return nil
	}
	return &smtp.SMTPError{Code: 451, EnhancedCode: smtp.EnhancedCode{4, 3, 0}, Message: err.Error()}
}
