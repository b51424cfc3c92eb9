package session

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"

	"roster/internal/mail/mailclient"
	"roster/internal/verify/mark"
	v1 "roster/proto/roster/v1"
)

const inbox = "INBOX"

// IMAP is a Mailbox and a Writer that can also wait for new mail.
type IMAP struct {
	conn    *conn
	client  *imapclient.Client
	folders map[string]*folder
	idle    *imapclient.IdleCommand
	news    chan struct{}
}

// OpenIMAP logs in.
func (c *Client) OpenIMAP(ctx context.Context) (*IMAP, error) {
	conn, err := c.connect(ctx)
	if err != nil {
		return nil, err
	}
	if err := conn.login(); err != nil {
		conn.leave()
		return nil, err
	}
	s := &IMAP{conn: conn, folders: make(map[string]*folder), news: make(chan struct{}, 1)}
	options := &imapclient.Options{UnilateralDataHandler: &imapclient.UnilateralDataHandler{Mailbox: s.hear}}
	// The library expects to read a greeting itself. This one says that the login is done.
	greeted := readsFrom{Conn: conn, in: io.MultiReader(strings.NewReader("* PREAUTH ready\r\n"), conn)}
	s.client = imapclient.New(greeted, options)
	return s, nil
}

func isIMAPRefusal(err error) bool {
	_, is := errors.AsType[*imap.Error](err)
	return is
}

func (s *IMAP) step(step v1.VerifyStep, do func() error) error {
	return s.conn.step(step, func() error {
		err := do()
		if !isIMAPRefusal(err) {
			return err
		}
		refusal := &Error{Answer: strings.TrimPrefix(err.Error(), "imap: ")}
		if mailclient.AboutResponse("", refusal.Answer) == mailclient.Limit {
			refusal.Obstacle = callerRefused
		}
		return refusal
	})
}

// Close logs out. It never sends CLOSE, which would expunge other mail.
func (s *IMAP) Close() {
	_ = s.conn.within(shortWait, func() error {
		if s.idle != nil {
			if err := s.endIdle(); err != nil {
				return err // after a broken IDLE, go-imap blocks each command for ever
			}
		}
		return s.client.Logout().Wait()
	})
	_ = s.client.Close()
}

// Write implements Writer.
func (s *IMAP) Write(m mark.Mark) error {
	address := s.conn.client.Account.Address
	text := m.Message(address, address)
	return s.step(stepWrite, func() error {
		command := s.client.Append(inbox, int64(len(text)), nil)
		_, _ = command.Write(text) // Wait has the server's answer
		_ = command.Close()
		_, err := command.Wait()
		return err
	})
}

// BeginIdle returns when the session is in IDLE on the inbox.
func (s *IMAP) BeginIdle() error {
	if err := s.step(stepRead, func() error { _, err := s.examine(inbox); return err }); err != nil {
		return err
	}
	return s.step(stepIdle, func() (err error) {
		if offer := s.client.Caps(); offer != nil && !offer.Has(imap.CapIdle) {
			return &Error{Obstacle: unsupported, Answer: "the server does not offer IDLE"}
		}
		s.idle, err = s.client.Idle()
		select {
		case <-s.news: // about earlier mail
		default:
		}
		return err
	})
}

// AwaitNews waits until the server tells of new mail, and ends IDLE.
func (s *IMAP) AwaitNews(limit time.Duration) error {
	select {
	case <-s.news:
		return s.step(stepIdle, s.endIdle)
	case <-s.client.Closed():
		return &Error{Step: stepIdle, Cause: Closed, Answer: "the server ended the session"}
	case <-time.After(limit):
		return &Error{Step: stepIdle, Answer: fmt.Sprintf("the session did not hear of new mail in %s", limit)}
	}
}

func (s *IMAP) hear(change *imapclient.UnilateralDataMailbox) {
	if change.NumMessages == nil {
		return
	}
	select {
	case s.news <- struct{}{}:
	default:
	}
}

func (s *IMAP) endIdle() error {
	if err := s.idle.Close(); err != nil {
		return err
	}
	err := s.idle.Wait()
	s.idle = nil
	return err
}
