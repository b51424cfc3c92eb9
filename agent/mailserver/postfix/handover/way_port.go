package handover

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/smtp"
	"net/textproto"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"roster/agent/daemon/sockets"
	"roster/agent/watch/queue"
	"roster/internal/diagnosis"
	"roster/proto/hostport"
	v1 "roster/proto/roster/v1"
)

// portWay leads to an SMTP port of a target without an Entry. That target treats each
// message as new mail, so only messages go there that it cannot double.
type portWay struct {
	postfix  Postfix
	settings settings
	host     string
	port     uint32

	// turn guards the one session; a mutex would stop virtual time. client is nil without a session.
	turn   chan struct{}
	conn   net.Conn
	client *smtp.Client
}

// fits returns why a message must not arrive as new mail, or nil.
func (w *portWay) fits(o offer) error {
	switch {
	case o.Filter != "":
		return &Stay{Cause: Filter, Detail: o.Filter}
	case o.aliased || w.settings.addsCopies():
		return &Stay{Cause: Expanded}
	case o.Hold:
		return &Stay{Cause: Held}
	}
	return nil
}

func (w *portWay) prove(ctx context.Context) error {
	if w.isOwn() {
		return diagnosis.Errorf("%s is a port of this Postfix; fix: list the target's own address first in its endpoints", hostport.Join(w.host, w.port))
	}
	return w.session(ctx, func(*smtp.Client) error { return nil })
}

// isOwn reports whether the source's own Postfix listens at the target's address.
func (w *portWay) isOwn() bool {
	if w.postfix.Simulation != nil || len(sockets.Addresses(w.host)) == 0 {
		return false
	}
	text, _ := os.ReadFile(filepath.Join(w.settings.main["queue_directory"], "pid", "master.pid"))
	pid, badPID := strconv.Atoi(strings.TrimSpace(string(text)))
	listeners, err := sockets.At(sockets.Listening, []*v1.Endpoint{{Host: w.host, Port: w.port}})
	return badPID != nil || err != nil || sockets.Held(pid, listeners)
}

func (w *portWay) check(ctx context.Context, o offer) error {
	if err := w.fits(o); err != nil {
		return err
	}
	return w.session(ctx, func(c *smtp.Client) error {
		if err := sendEnvelope(c, o.envelope); err != nil {
			return err
		}
		return c.Reset()
	})
}

func (w *portWay) take(ctx context.Context, o offer, content io.Reader) (known bool, err error) {
	if err := w.fits(o); err != nil {
		return true, err
	}
	known = true
	err = w.session(ctx, func(c *smtp.Client) error {
		if err := sendEnvelope(c, o.envelope); err != nil {
			return err
		}
		data, err := c.Data()
		if err != nil {
			return err
		}
		_ = w.conn.SetDeadline(time.Now().Add(messageWithin))
		if _, err := io.Copy(data, content); err != nil {
			return err
		}
		err = data.Close()
		known = err == nil || errors.As(err, new(*textproto.Error))
		return err
	})
	return known, err
}

func (w *portWay) took(context.Context, string) (bool, error) {
	return false, errors.New("an SMTP server gives no receipts")
}

func (w *portWay) receiptsID() string { return "" }

func sendEnvelope(c *smtp.Client, e envelope) error {
	has := func(extension string) bool {
		ok, _ := c.Extension(extension)
		return ok
	}
	for _, command := range e.commands(has) {
		if err := c.Text.PrintfLine("%s", command); err != nil {
			return err
		}
		if _, _, err := c.Text.ReadResponse(25); err != nil {
			return err
		}
	}
	return nil
}

// session calls talk with a session that is between two messages. An error ends the session.
func (w *portWay) session(ctx context.Context, talk func(*smtp.Client) error) error {
	w.turn <- struct{}{}
	defer func() { <-w.turn }()
	if w.client == nil {
		if err := w.connect(ctx); err != nil {
			w.hangUp()
			return fmt.Errorf("no SMTP session with %s: %w", hostport.Join(w.host, w.port), err)
		}
	}
	defer w.limit(ctx)()
	err := talk(w.client)
	if reply := new(textproto.Error); errors.As(err, &reply) {
		w.quit()
		return refusal(fmt.Sprintf("%d %s", reply.Code, reply.Msg))
	} else if err != nil {
		w.hangUp()
	}
	return err
}

func (w *portWay) connect(ctx context.Context) (err error) {
	if w.conn, err = w.postfix.dial(ctx, "tcp", hostport.Join(w.host, w.port)); err != nil {
		return err
	}
	defer w.limit(ctx)()
	if w.client, err = smtp.NewClient(w.conn, w.host); err != nil {
		return err
	}
	if err := w.client.Hello(cmp.Or(w.settings.main["myhostname"], "localhost")); err != nil {
		return err
	}
	level := w.settings.main["smtp_tls_security_level"]
	if offered, _ := w.client.Extension("STARTTLS"); offered && level != "" && level != "none" {
		// As with the level encrypt: the names and fingerprints in Postfix's settings are those of other servers.
		return w.client.StartTLS(&tls.Config{InsecureSkipVerify: true})
	}
	if !slices.Contains([]string{"", "none", "may", "dane"}, level) {
		return fmt.Errorf("it offers no STARTTLS, and smtp_tls_security_level is %s", level)
	}
	return nil
}

// limit ends the waits on the connection after askWithin, and with ctx until stop is called.
func (w *portWay) limit(ctx context.Context) (stop func() bool) {
	conn := w.conn
	_ = conn.SetDeadline(time.Now().Add(askWithin))
	return context.AfterFunc(ctx, func() { _ = conn.Close() })
}

func (w *portWay) quit() {
	if w.client != nil {
		_ = w.conn.SetDeadline(time.Now().Add(time.Second))
		_ = w.client.Quit()
	}
	w.hangUp()
}

func (w *portWay) hangUp() {
	if w.conn != nil {
		_ = w.conn.Close()
	}
	w.conn, w.client = nil, nil
}

func (w *portWay) close() {
	w.turn <- struct{}{}
	defer func() { <-w.turn }()
	w.quit()
}

var relayDenied = regexp.MustCompile(`(?i)relay(ing)? (access|not|denied)|unable to relay|: access denied|authentication required`)

// refusal returns the error for a reply of the target that refuses a message.
func refusal(reply string) error {
	switch {
	case relayDenied.MatchString(reply):
		return fmt.Errorf("%w: %s", queue.ErrNoRelay, reply)
	case strings.HasPrefix(reply, "5"):
		return &Stay{Cause: Refused, Detail: reply}
	}
	return errors.New("it answers " + reply)
}
