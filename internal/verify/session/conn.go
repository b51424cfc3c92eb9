package session

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"time"

	"roster/internal/mail/mailclient"
	"roster/internal/mail/service"
	"roster/internal/verify/plan"
	v1 "roster/proto/roster/v1"
)

const (
	connectWait = 4 * time.Second
	// shortWait is for answers that decide no result, such as that to a goodbye.
	shortWait = time.Second
	// mostBytes limits what one connection reads.
	mostBytes = 64 << 20
)

// conn is a connection to the endpoint. Closing it ends any step.
type conn struct {
	*mailclient.Conn
	client  *Client
	release func() bool
}

func (c *conn) Close() error {
	c.release()
	return c.Conn.Close()
}

// readsFrom is a connection whose bytes come from another reader.
type readsFrom struct {
	net.Conn
	in io.Reader
}

func (r readsFrom) Read(p []byte) (int, error) { return r.in.Read(p) }

// step does one step in the time that a step has.
func (c *conn) step(step v1.VerifyStep, do func() error) error {
	return at(step, c.within(c.client.Patience, do))
}

// within closes the connection if do takes too long. The libraries would replace a deadline.
func (c *conn) within(limit time.Duration, do func() error) error {
	timer := time.AfterFunc(limit, func() { _ = c.Conn.Close() })
	err := do()
	if !timer.Stop() {
		return silentFor(limit)
	}
	return err
}

func silentFor(limit time.Duration) error {
	return &Error{Cause: Silent, Answer: fmt.Sprintf("no answer in %s", limit)}
}

// login does the step that sends the password.
func (c *conn) login() error {
	return c.client.Attempt(func() error {
		return c.step(stepLogin, func() error { return c.Login(c.client.Login, c.client.Password) })
	})
}

// leave says goodbye, and closes the connection.
func (c *conn) leave() {
	_ = c.within(shortWait, func() error {
		c.SayGoodbye()
		return nil
	})
	_ = c.Close()
}

func (c *Client) dial(ctx context.Context, withHeader bool) (*conn, error) {
	cfg := mailclient.Config{Service: c.Service, Address: c.Address(), Dial: dialLimited, Hello: c.helloName()}
	if withHeader {
		cfg.Header.Version = c.Endpoint.GetProxyProtocol()
	}
	opened, err := mailclient.Dial(ctx, cfg)
	if err != nil {
		return nil, &Error{Step: stepConnect, Obstacle: unreachable, Answer: err.Error()}
	}
	return &conn{Conn: opened, client: c, release: context.AfterFunc(ctx, func() { _ = opened.Close() })}, nil
}

// dialLimited returns a connection that ends after mostBytes.
func dialLimited(ctx context.Context, network, address string) (net.Conn, error) {
	raw, err := (&net.Dialer{Timeout: connectWait}).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return readsFrom{Conn: raw, in: io.LimitReader(raw, mostBytes)}, nil
}

// connect returns a connection that may get the password. All protocols begin here.
func (c *Client) connect(ctx context.Context) (*conn, error) {
	conn, err := c.dial(ctx, c.SendsHeader)
	if err != nil {
		return nil, err
	}
	if err := conn.open(); err != nil {
		_ = conn.Close()
		mayRefuseHeader := c.SendsHeader && Explain(err).Cause != Silent && Explain(err).Obstacle != untrusted
		if mayRefuseHeader && !c.waitsForHeader(ctx, connectWait) { // it was only slow when NeedsHeader asked
			c.SendsHeader = false
			return c.connect(ctx)
		}
		if c.SendsHeader && Explain(err).Cause == Closed {
			return nil, &Error{Step: stepConnect, Obstacle: unreachable,
				Answer: "the server closed the connection after the PROXY header; fix: run the verifier on a host that it trusts as a proxy"}
		}
		return nil, err
	}
	if c.mustVerify() && !conn.Encrypted() {
		conn.leave()
		return nil, &Error{Step: stepTLS, Obstacle: untrusted, Answer: "the server offers no TLS; fix: give it a certificate, or add --allow-unverified"}
	}
	return conn, nil
}

// mustVerify is false for an MX, which gets no password. Other mail servers accept any certificate there too.
func (c *Client) mustVerify() bool { return c.Service != plan.MX && !c.Trust.Unverified }

// open does all that comes before a login. It uses STARTTLS wherever the server offers it.
func (c *conn) open() error {
	if c.client.Endpoint.GetTls() == v1.Tls_TLS_IMPLICIT {
		if err := c.step(stepTLS, c.handshake); err != nil {
			return err
		}
	}
	if !c.KnowsProtocol() {
		return nil
	}
	if err := c.step(stepGreeting, c.ReadGreeting); err != nil || c.Encrypted() {
		return err
	}
	return c.step(stepTLS, c.startTLS)
}

func (c *conn) startTLS() error {
	if offered, err := c.OffersTLS(); err != nil || !offered {
		return at(stepGreeting, err)
	}
	if err := c.RequestTLS(); err != nil {
		return err
	}
	return c.handshake()
}

// NeedsHeader reports whether the endpoint expects a PROXY header from this host. Some servers expect it
// only from balancers, and ban other hosts that send it. So this tries a connection without one.
func (c *Client) NeedsHeader(ctx context.Context) bool {
	if clientBegins := service.Of(c.Service).Web || c.Endpoint.GetTls() == v1.Tls_TLS_IMPLICIT; clientBegins {
		return c.waitsForHeader(ctx, connectWait) // such a server refuses other bytes at once, so waiting costs nothing
	}
	return c.waitsForHeader(ctx, shortWait)
}

// waitsForHeader reports whether a connection without a header gets no answer in some time.
func (c *Client) waitsForHeader(ctx context.Context, limit time.Duration) bool {
	conn, err := c.dial(ctx, false)
	if err != nil {
		return true
	}
	defer conn.leave()
	reachedGreeting := false
	err = conn.within(limit, func() error {
		if c.Endpoint.GetTls() == v1.Tls_TLS_IMPLICIT {
			if _, err := conn.Handshake(&tls.Config{ServerName: c.ServerName, InsecureSkipVerify: true}); err != nil {
				return err
			}
		}
		if service.Of(c.Service).Web {
			if _, err := io.WriteString(conn, "OPTIONS / HTTP/1.0\r\n\r\n"); err != nil {
				return err
			}
		}
		reachedGreeting = true
		_, err := conn.ReadLine()
		return err
	})
	// An SMTP server that closes here has not waited for a header. Stalwart does so above its rate limit.
	limited := reachedGreeting && plan.Sends(c.Service) && Explain(err).Cause == Closed
	return err != nil && !limited
}
