package session

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"

	"roster/internal/mail/smtpreply"
	"roster/internal/verify/plan"
)

// opening is how a mail protocol begins. The libraries cannot make STARTTLS depend on the server's
// offer, and go-smtp says "EHLO localhost" before it, which many servers refuse.
type opening struct {
	greeting, startTLS func(*conn) error
	goodbye            string
}

var openings = map[string]opening{
	plan.MX:         {smtpGreeting, smtpStartTLS, "QUIT"},
	plan.Submission: {smtpGreeting, smtpStartTLS, "QUIT"},
	plan.IMAP:       {greetingWith("* OK"), imapStartTLS, "a LOGOUT"},
	plan.POP3:       {greetingWith("+OK"), pop3StartTLS, "QUIT"},
}

// ask sends a line, and returns the first line of the answer.
func (c *conn) ask(line string) (string, error) {
	if err := c.text.PrintfLine("%s", line); err != nil {
		return "", err
	}
	return c.text.ReadLine()
}

func greetingWith(prefix string) func(*conn) error {
	return func(c *conn) error {
		line, err := c.text.ReadLine()
		if err == nil && !strings.HasPrefix(line, prefix) {
			return errors.New(line)
		}
		return err
	}
}

func smtpGreeting(c *conn) error {
	_, _, err := c.text.ReadResponse(220)
	return refusedSMTP(smtpreply.Greeting, err)
}

func smtpStartTLS(c *conn) error {
	command := func(line string, code int) (string, error) {
		if err := c.text.PrintfLine("%s", line); err != nil {
			return "", err
		}
		_, answer, err := c.text.ReadResponse(code)
		return answer, refusedSMTP(smtpreply.Hello, err)
	}
	offer, err := command("EHLO "+c.client.helloName(), 250)
	if err != nil || !hasWord(offer, "STARTTLS") {
		return at(stepGreeting, err)
	}
	if _, err := command("STARTTLS", 220); err != nil {
		return err
	}
	return c.handshake()
}

func imapStartTLS(c *conn) error {
	command := func(name string) (offersTLS bool, _ error) {
		line, err := c.ask("a " + name)
		for err == nil && strings.HasPrefix(line, "*") {
			offersTLS = offersTLS || hasWord(line, "STARTTLS")
			line, err = c.text.ReadLine()
		}
		if err == nil && !strings.HasPrefix(line, "a OK") {
			err = errors.New(strings.TrimPrefix(line, "a "))
		}
		return offersTLS, err
	}
	if offered, err := command("CAPABILITY"); err != nil || !offered {
		return at(stepGreeting, err)
	}
	if _, err := command("STARTTLS"); err != nil {
		return err
	}
	return c.handshake()
}

func pop3StartTLS(c *conn) error {
	offer, err := c.pop3Text("CAPA")
	if err != nil && !isPOP3Refusal(err) {
		return at(stepGreeting, err)
	}
	if !hasWord(string(offer), "STLS") {
		return nil
	}
	if _, err := c.pop3("STLS"); err != nil {
		return err
	}
	return c.handshake()
}

func hasWord(text, word string) bool {
	return slices.Contains(strings.Fields(strings.ToUpper(text)), word)
}

func (c *conn) handshake() error {
	// crypto/tls verifies for one name only, so VerifyConnection does its work.
	config := &tls.Config{ServerName: c.client.ServerName, InsecureSkipVerify: true}
	if c.client.mustVerify() {
		config.VerifyConnection = c.client.verifyCertificate
	}
	layer := tls.Client(c.raw, config)
	if err := layer.Handshake(); err != nil {
		return err
	}
	c.use(layer)
	c.encrypted = true
	return nil
}

func (c *Client) verifyCertificate(state tls.ConnectionState) error {
	leaf := state.PeerCertificates[0]
	options := x509.VerifyOptions{Roots: c.Trust.Roots, Intermediates: x509.NewCertPool()}
	for _, intermediate := range state.PeerCertificates[1:] {
		options.Intermediates.AddCert(intermediate)
	}
	if _, err := leaf.Verify(options); err != nil {
		answer := strings.TrimPrefix(err.Error(), "x509: ")
		if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); unknown {
			answer += "; fix: let the server send its whole chain, or name the authority with --tls-ca"
		}
		return &Error{Obstacle: untrusted, Answer: answer}
	}
	if slices.ContainsFunc(c.Names, func(name string) bool { return leaf.VerifyHostname(name) == nil }) {
		return nil
	}
	if len(leaf.DNSNames) == 0 {
		return &Error{Obstacle: untrusted, Answer: "the certificate has no DNS name, and its CN does not count; fix: issue one with a subjectAltName"}
	}
	answer := fmt.Sprintf("the certificate is for %q, not for %s", leaf.DNSNames[:min(len(leaf.DNSNames), 3)], c.ServerName)
	if c.Node != "" {
		answer += "; fix: if that name is yours, give it as --tls-name"
	}
	return &Error{Obstacle: untrusted, Answer: answer}
}
