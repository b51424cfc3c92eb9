package session

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/textproto"

	"roster/internal/mail/mailclient"
	"roster/internal/verify/mark"
)

func isPOP3Refusal(err error) bool {
	_, is := errors.AsType[*mailclient.Refusal](err)
	return is
}

// pop3Text is for commands whose answers have several lines.
func (c *conn) pop3Text(command string) ([]byte, error) {
	if _, err := c.Ask(command); err != nil {
		return nil, err
	}
	return textproto.NewReader(c.Reader()).ReadDotBytes()
}

// pop3 is a Mailbox. A POP3 session never sees new mail, so each further list logs in again.
type pop3 struct {
	*conn
	again  func() (*conn, error)
	listed bool
	// topIsRight is true if the server is known to send a whole header for each TOP.
	topIsRight bool
}

// If a server counts the lines of the header, each TOP asks for headerStep more, up to longestHeader.
const headerStep, longestHeader = 8, 400

// header returns the header of a message, and less than headerStep lines of its body. RETR would mark it as read.
// Stalwart counts the lines of TOP from the beginning of the header, and sends the whole message for 0.
func (s *pop3) header(number int) ([]byte, error) {
	if s.topIsRight {
		return s.pop3Text(fmt.Sprintf("TOP %d 0", number))
	}
	for asked := 1; ; asked += headerStep {
		text, err := s.pop3Text(fmt.Sprintf("TOP %d %d", number, asked))
		got := bytes.Count(text, []byte("\n"))
		s.topIsRight = got > asked
		if err != nil || got != asked || bytes.Contains(text, []byte("\n\n")) || asked > longestHeader {
			return text, err
		}
	}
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
	if err := conn.login(); err != nil {
		conn.leave()
		return nil, err
	}
	return conn, nil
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
		answer, err := s.Ask("STAT")
		if err == nil {
			_, err = fmt.Sscanf(answer[0], "+OK %d", &count)
		}
		return err
	})
	for number := count; err == nil && number > max(0, count-int(depth)); number-- {
		err = s.step(stepRead, func() error {
			header, err := s.header(number)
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
			if _, err := s.Ask(fmt.Sprint("DELE ", item.number)); err != nil {
				return err
			}
		}
		_, err := s.Ask("QUIT") // the server deletes them now
		return err
	})
}
