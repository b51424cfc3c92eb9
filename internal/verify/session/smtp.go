package session

import (
	"context"
	"errors"
	"fmt"
	"net/textproto"
	"os"
	"strings"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"roster/internal/mail/smtpreply"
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
	return c.withEnvelope(ctx, func(client *smtp.Client) error {
		data, err := client.Data()
		if err != nil {
			return err
		}
		if _, err := data.Write(m.Message(author, c.Account.Address)); err != nil {
			return err
		}
		return data.Close()
	})
}

// Offer is like Send, but ends before the message.
func (c *Client) Offer(ctx context.Context) error { return c.withEnvelope(ctx, (*smtp.Client).Reset) }

// withEnvelope calls finish once the server has accepted the recipient. An MX gets the null
// sender, and submission the account, so no bounce can go to another address.
func (c *Client) withEnvelope(ctx context.Context, finish func(*smtp.Client) error) error {
	conn, err := c.connect(ctx)
	if err != nil {
		return err
	}
	defer conn.leave()
	client := smtp.NewClient(conn.greetingAgain("220 ready"))
	hello := func() error { return refusedSMTP(smtpreply.Hello, client.Hello(c.helloName())) }
	if err := conn.step(stepGreeting, hello); err != nil {
		return err
	}
	sender := ""
	if c.Service == plan.Submission {
		sender = c.Account.Address
		if err := conn.login(func() error { return c.authenticate(client) }); err != nil {
			return err
		}
	}
	return conn.step(stepSend, func() error {
		if err := client.Mail(sender, nil); err != nil {
			return refusedSMTP(smtpreply.Sender, err)
		}
		var options smtp.RcptOptions
		if offered, _ := client.Extension("DSN"); offered {
			options.Notify = []smtp.DSNNotify{smtp.DSNNotifyNever}
		}
		if err := client.Rcpt(c.Account.Address, &options); err != nil {
			return refusedSMTP(smtpreply.Recipient, err)
		}
		return refusedSMTP(smtpreply.Recipient, finish(client))
	})
}

func (c *Client) authenticate(client *smtp.Client) (err error) {
	switch offered, mechanisms := client.Extension("AUTH"); {
	case !offered:
		return errors.New("the server offers no login")
	case client.SupportsAuth(sasl.Plain):
		err = client.Auth(sasl.NewPlainClient("", c.Login, c.Password))
	case client.SupportsAuth(sasl.Login):
		err = client.Auth(sasl.NewLoginClient(c.Login, c.Password))
	default:
		return &Error{Obstacle: unsupported, Answer: "the server offers neither PLAIN nor LOGIN, but " + mechanisms}
	}
	if reply := replyIn(err); strings.HasPrefix(reply, "5") {
		return &Error{Cause: WrongPassword, Answer: reply}
	}
	return refusedSMTP(smtpreply.Hello, err)
}

// helloName returns a name with a dot, since servers refuse others.
func (c *Client) helloName() string {
	if name, err := os.Hostname(); err == nil && strings.Contains(name, ".") {
		return name
	}
	return "roster-verify." + c.Account.Domain()
}

// refusedSMTP returns the meaning of a refusal. Other errors stay as they are.
func refusedSMTP(step smtpreply.Step, err error) error {
	switch reply := replyIn(err); {
	case reply == "":
		return err
	case smtpreply.OnlyForCaller(step, reply):
		return &Error{Obstacle: callerRefused, Answer: reply}
	default:
		return &Error{Answer: reply}
	}
}

// replyIn returns the server's reply in an error, or "".
func replyIn(err error) string {
	if reply, is := errors.AsType[*textproto.Error](err); is {
		return fmt.Sprintf("%d %s", reply.Code, reply.Msg)
	}
	reply, is := errors.AsType[*smtp.SMTPError](err)
	if !is {
		return ""
	}
	if code := reply.EnhancedCode; code[0] > 0 {
		return fmt.Sprintf("%d %d.%d.%d %s", reply.Code, code[0], code[1], code[2], reply.Message)
	}
	return fmt.Sprintf("%d %s", reply.Code, reply.Message)
}
