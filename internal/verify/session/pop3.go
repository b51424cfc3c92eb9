package session

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"roster/internal/verify/mark"
)

// pop3Refusal is an answer other than +OK.
type pop3Refusal string

func (r pop3Refusal) Error() string { return string(r) }

func isPOP3Refusal(err error) bool {
	_, is := errors.AsType[pop3Refusal](err)
	return is
}

func (c *conn) pop3(command string) (string, error) {
	line, err := c.ask(command)
	if err == nil && !strings.HasPrefix(line, "+OK") {
		err = pop3Refusal(line)
	}
	return line, err
}

// pop3Text is for commands whose answers have several lines.
func (c *conn) pop3Text(command string) ([]byte, error) {
	if _, err := c.pop3(command); err != nil {
		return nil, err
	}
	return c.text.ReadDotBytes()
}

// pop3 is a Mailbox. A POP3 session never sees new mail, so each further list logs in again.
type pop3 struct {
	*conn
	again  func() (*conn, error)
	listed bool
}

func (c *Client) openPOP3(ctx context.Context) (Mailbox, error) {
	first, err := c.loginPOP3(ctx)
	if err != nil {
		return nil, err
	}
	return &pop3{conn: first, again: func() (*conn, error) { return c.loginPOP3(ctx) }}, nil
}

func (c *Client) loginPOP3(ctx context.Context) (*conn, error) {
	conn, err := c.connect(ctx)
	if err != nil {
		return nil, err
	}
	if err := conn.login(conn.pop3Login); err != nil {
		conn.leave()
		return nil, err
	}
	return conn, nil
}

var offersPlain = regexp.MustCompile(`(?im)^SASL( .*)? PLAIN( |$)`).Match

// pop3Login prefers SASL, because RFC 1939 lets a server refuse spaces after PASS. Stalwart does so.
func (c *conn) pop3Login() error {
	offer, err := c.pop3Text("CAPA")
	if err != nil && !isPOP3Refusal(err) {
		return err
	}
	begin, secret := "USER "+c.client.Login, "PASS "+c.client.Password
	if offersPlain(offer) {
		begin = "AUTH PLAIN"
		secret = base64.StdEncoding.EncodeToString([]byte("\x00" + c.client.Login + "\x00" + c.client.Password))
	}
	answer, err := c.ask(begin)
	if err != nil {
		return err
	}
	if !strings.HasPrefix(answer, "+") {
		return pop3Refusal(answer)
	}
	if answer, err = c.pop3(secret); isPOP3Refusal(err) {
		return refusedLogin(answer)
	}
	return err
}

func (s *pop3) Close() { s.leave() }

func (s *pop3) List(depth Depth) (items []Item, _ error) {
	if s.listed {
		s.leave()
		next, err := s.again()
		if err != nil {
			return nil, err
		}
		s.conn = next
	}
	s.listed = true
	count := 0
	err := s.step(stepRead, func() error {
		answer, err := s.pop3("STAT")
		if err == nil {
			_, err = fmt.Sscanf(answer, "+OK %d", &count)
		}
		return err
	})
	for number := count; err == nil && number > max(0, count-int(depth)); number-- {
		err = s.step(stepRead, func() error {
			header, err := s.pop3Text(fmt.Sprintf("TOP %d 0", number)) // RETR would mark it as read
			if isPOP3Refusal(err) {
				return nil // another session has deleted it
			}
			if m, marked := mark.OfHeader(header); marked {
				items = append(items, Item{Mark: m, number: uint32(number)})
			}
			return err
		})
	}
	return items, err
}

func (s *pop3) Read(item Item) error {
	return s.step(stepRead, func() error {
		text, err := s.pop3Text(fmt.Sprint("RETR ", item.number))
		if err == nil && !item.Mark.InBody(text) {
			return errContent
		}
		return err
	})
}

func (s *pop3) Delete(items []Item) error {
	return s.step(stepDelete, func() error {
		for _, item := range items {
			if _, err := s.pop3(fmt.Sprint("DELE ", item.number)); err != nil {
				return err
			}
		}
		_, err := s.pop3("QUIT") // the server deletes them now
		return err
	})
}
