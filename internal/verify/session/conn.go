package session

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"strings"
	"time"

	"github.com/pires/go-proxyproto"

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

// conn is a connection to the endpoint.
type conn struct {
	net.Conn
	client *Client
	// raw is the connection below TLS. Closing it ends any step.
	raw       net.Conn
	in        io.Reader
	text      *textproto.Conn
	encrypted bool
	release   func() bool
}

func (c *conn) Read(p []byte) (int, error) { return c.in.Read(p) }

func (c *conn) Close() error {
	c.release()
	return c.raw.Close()
}

// use continues on another layer, and drops what was read ahead on the old one.
func (c *conn) use(layer net.Conn) {
	c.Conn, c.in = layer, io.LimitReader(layer, mostBytes)
	c.text = textproto.NewConn(c)
}

// greetingAgain returns the connection for a library that expects to read the greeting itself.
func (c *conn) greetingAgain(line string) net.Conn {
	c.in = io.MultiReader(strings.NewReader(line+"\r\n"), c.in)
	return c
}

// step does one step in the time that a step has.
func (c *conn) step(step v1.VerifyStep, do func() error) error {
	return at(step, c.within(c.client.Patience, do))
}

// within closes the connection if do takes too long. The libraries would replace a deadline.
func (c *conn) within(limit time.Duration, do func() error) error {
	timer := time.AfterFunc(limit, func() { _ = c.raw.Close() })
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
func (c *conn) login(do func() error) error {
	return c.client.Attempt(func() error { return c.step(stepLogin, do) })
}

// leave says goodbye, because some servers ban clients that only disconnect.
func (c *conn) leave() {
	if goodbye := openings[c.client.Service].goodbye; goodbye != "" {
		_ = c.within(shortWait, func() error {
			_, err := c.ask(goodbye)
			return err
		})
	}
	_ = c.Close()
}

func (c *Client) dial(ctx context.Context) (*conn, error) {
	raw, err := (&net.Dialer{Timeout: connectWait}).DialContext(ctx, "tcp", c.Address())
	if err != nil {
		return nil, &Error{Step: stepConnect, Obstacle: unreachable, Answer: err.Error()}
	}
	opened := &conn{client: c, raw: raw, release: context.AfterFunc(ctx, func() { _ = raw.Close() })}
	opened.use(raw)
	return opened, nil
}

// connect returns a connection that may get the password. All protocols begin here.
func (c *Client) connect(ctx context.Context) (*conn, error) {
	conn, err := c.dial(ctx)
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
	if c.mustVerify() && !conn.encrypted {
		conn.leave()
		return nil, &Error{Step: stepTLS, Obstacle: untrusted, Answer: "the server offers no TLS; fix: give it a certificate, or add --allow-unverified"}
	}
	return conn, nil
}

// mustVerify is false for an MX, which gets no password. Other mail servers accept any certificate there too.
func (c *Client) mustVerify() bool { return c.Service != plan.MX && !c.Trust.Unverified }

// open does all that comes before a login. It uses STARTTLS wherever the server offers it.
func (c *conn) open() error {
	e := c.client.Endpoint
	if c.client.SendsHeader {
		header := proxyproto.HeaderProxyFromAddrs(byte(e.GetProxyProtocol()), c.LocalAddr(), c.RemoteAddr())
		if _, err := header.WriteTo(c); err != nil {
			return at(stepConnect, err)
		}
	}
	if e.GetTls() == v1.Tls_TLS_IMPLICIT {
		if err := c.step(stepTLS, c.handshake); err != nil {
			return err
		}
	}
	opening, greets := openings[c.client.Service]
	if !greets {
		return nil
	}
	if err := c.step(stepGreeting, func() error { return opening.greeting(c) }); err != nil || c.encrypted {
		return err
	}
	return c.step(stepTLS, func() error { return opening.startTLS(c) })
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
	conn, err := c.dial(ctx)
	if err != nil {
		return true
	}
	defer conn.leave()
	reachedGreeting := false
	err = conn.within(limit, func() error {
		if c.Endpoint.GetTls() == v1.Tls_TLS_IMPLICIT {
			layer := tls.Client(conn.raw, &tls.Config{ServerName: c.ServerName, InsecureSkipVerify: true})
			conn.use(layer)
			if err := layer.Handshake(); err != nil {
				return err
			}
		}
		if service.Of(c.Service).Web {
			_, err := conn.ask("OPTIONS / HTTP/1.0\r\n")
			return err
		}
		reachedGreeting = true
		_, err := conn.text.ReadLine()
		return err
	})
	// An SMTP server that closes here has not waited for a header. Stalwart does so above its rate limit.
	limited := reachedGreeting && plan.Sends(c.Service) && Explain(err).Cause == Closed
	return err != nil && !limited
}
