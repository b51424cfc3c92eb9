package session

import (
	"context"
	"errors"
	"os"
	"strings"

	"roster/internal/mail/mailclient"
	"roster/internal/verify/mark"
	"roster/internal/verify/plan"
)

// stranger is the author of messages for an MX. DMARC would refuse the account's own domain from
// this host, and could send a report. No mail can reach this domain.
const stranger = "verify@roster.invalid"

// Send hands in a message for the account.
func (c *Client) Send(ctx context.Context, m mark.Mark) error {
	author := stranger
	if c.Service == plan.Submission {
		author = c.Account.Address
	}
	return c.withEnvelope(ctx, func(conn *conn) error { return conn.SendMessage(m.Message(author, c.Account.Address)) })
}

// Offer is like Send, but ends before the message.
func (c *Client) Offer(ctx context.Context) error {
	return c.withEnvelope(ctx, func(conn *conn) error {
		_, err := conn.Ask("RSET")
		return err
	})
}

// withEnvelope calls finish once the server has accepted the recipient. An MX gets the null
// sender, and submission the account, so no bounce can go to another address.
func (c *Client) withEnvelope(ctx context.Context, finish func(*conn) error) error {
	conn, err := c.connect(ctx)
	if err != nil {
		return err
	}
	defer conn.leave()
	offersDSN := false
	err = conn.step(stepGreeting, func() (err error) {
		offersDSN, err = conn.Offers("DSN")
		return err
	})
	if err != nil {
		return err
	}
	sender := ""
	if c.Service == plan.Submission {
		sender = c.Account.Address
		if err := conn.login(); err != nil {
			return err
		}
	}
	return conn.step(stepSend, func() error {
		if _, err := conn.Ask("MAIL FROM:<" + sender + ">"); err != nil {
			return err
		}
		if err := conn.nameRecipient(c.Account.Address, offersDSN); err != nil {
			return err
		}
		return finish(conn)
	})
}

// nameRecipient sends RCPT. A server may remember a failed lookup after its database has returned, so a
// local error is tried again with another spelling. Only the domain is certain to ignore the case.
func (c *conn) nameRecipient(address string, offersDSN bool) error {
	options := ""
	if offersDSN {
		options = " NOTIFY=NEVER"
	}
	_, err := c.Ask("RCPT TO:<" + address + ">" + options)
	refusal, refused := errors.AsType[*mailclient.Refusal](err)
	local, domain, hasDomain := strings.Cut(address, "@")
	if !refused || !hasDomain || refusal.OnlyForCaller || !strings.HasPrefix(refusal.LastLine, "451") {
		return err
	}
	if _, again := c.Ask("RCPT TO:<" + local + "@" + mailclient.InRandomCase(domain) + ">" + options); again != nil {
		return err
	}
	return nil
}

// helloName returns a name with a dot, since servers refuse others.
func (c *Client) helloName() string {
	if name, err := os.Hostname(); err == nil && strings.Contains(name, ".") {
		return name
	}
	return "roster-verify." + c.Account.Domain()
}
