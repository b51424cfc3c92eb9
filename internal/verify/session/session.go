// Package session does a user's work at one endpoint, by SMTP, IMAP, POP3, JMAP, WebDAV or Exchange.
// It says at which step the work ended, and keeps the password from servers that it has not verified. It must
// not know other endpoints, or compare them. Begin at Client.
package session

import (
	"context"
	"crypto/x509"
	"time"

	"roster/internal/verify/mark"
	"roster/internal/verify/plan"
)

// Trust says which servers get the password.
type Trust struct {
	// Roots has the authorities. Nil: those of this host.
	Roots *x509.CertPool
	// Unverified allows any certificate, and connections without TLS.
	Unverified bool
}

// Client opens sessions at one endpoint. A session ends with the context that opened it.
type Client struct {
	plan.Target
	Trust           Trust
	Login, Password string
	// Attempt runs each login, or returns why it must not be tried.
	Attempt func(login func() error) error
	// Patience is how long one step may take.
	Patience time.Duration
	// SendsHeader begins each connection with the endpoint's PROXY header.
	SendsHeader bool
}

// Depth is how many of a folder's newest messages a list looks at.
type Depth int

const (
	// Newest finds a message that has just been put into the inbox.
	Newest Depth = 8
	// Everywhere also looks into all other folders.
	Everywhere Depth = 2000
)

// Item is the message of a verifier in a mailbox. Only the session that listed it may use it.
type Item struct {
	Mark mark.Mark

	folder string
	number uint32
	id     string
}

// Mailbox is a session that has logged in. One goroutine may use it.
type Mailbox interface {
	// List returns the messages that have a mark. It changes no flag.
	List(Depth) ([]Item, error)
	// Read fetches a message, and checks its content.
	Read(Item) error
	// Delete removes these messages of the last list, and no others.
	Delete([]Item) error
	Close()
}

// Writer is a Mailbox that can put a message into the inbox.
type Writer interface {
	Write(mark.Mark) error
}

// Open logs in at a service that shows a mailbox.
func (c *Client) Open(ctx context.Context) (Mailbox, error) {
	switch c.Service {
	case plan.JMAP:
		return c.openJMAP(ctx)
	case plan.POP3:
		return c.openPOP3(ctx)
	}
	session, err := c.OpenIMAP(ctx)
	if err != nil {
		return nil, err
	}
	return session, nil
}

// Greet does the steps before a login, and leaves.
func (c *Client) Greet(ctx context.Context) error {
	conn, err := c.connect(ctx)
	if err == nil {
		conn.leave()
	}
	return err
}
