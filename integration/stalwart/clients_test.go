package stalwart

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/netns"
	"roster/integration/rig/testmail"
)

// patience is how long a client waits for an answer.
const patience = 30 * time.Second

// pace is the pause of a client between two operations. Stalwart accepts 1,000 requests
// a minute from one user.
const pace = 100 * time.Millisecond

// frontHost returns the host that clients dial. A test may replace it: each has its own process.
var frontHost = func(string) string { return netns.Hub }

// webScheme begins the URLs of JMAP and WebDAV. A test may replace it too.
var webScheme = "http://"

func front(service string) string {
	return net.JoinHostPort(frontHost(service), strconv.Itoa(ports[service]))
}

// mailProgram opens the sessions of users, and otherServer those of another mail server.
var (
	mailProgram = testmail.Dialer{Patience: patience}
	otherServer = testmail.Dialer{Limit: patience, Name: "mx.sender.test"}
)

// openMailbox logs in and selects the inbox.
func openMailbox(user string) (*testmail.IMAP, error) { return openMailboxAt(front("imap"), user) }

func openMailboxAt(address, user string) (*testmail.IMAP, error) {
	return mailProgram.Inbox(address, user, password)
}

func useIMAP(user string) error { return useIMAPAt(front("imap"), user) }

func useIMAPAt(address, user string) error {
	c, err := openMailboxAt(address, user)
	if err != nil {
		return err
	}
	return c.Logout()
}

var browser = &http.Client{Timeout: patience, Transport: &http.Transport{DisableKeepAlives: true}}

func useHTTP(method, service, user string, want int) error {
	request, err := http.NewRequest(method, "http://"+front(service)+paths[service], nil)
	if err != nil {
		return err
	}
	return send(request, user, want)
}

func send(request *http.Request, user string, want int) error {
	request.SetBasicAuth(user, password)
	answer, err := browser.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = answer.Body.Close() }()
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != want {
		err = fmt.Errorf("%s: %.200s", answer.Status, text)
	}
	return err
}

// deliver sends a message to a user as another mail server does.
func deliver(user, subject string) error {
	c, err := otherServer.SMTP(front("smtp-inbound"))
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	if err := transfer(c, "bob@sender.test", user, subject); err != nil {
		return err
	}
	_ = c.Quit() // the message is accepted
	return nil
}

// Users of the clients. Other users wait for mail in IDLE.
const (
	ann  = "ann@example.test"
	ben  = "ben@example.test"
	cem  = "cem@example.test"
	dora = "dora@example.test"
)

// clients use every service again and again.
type clients struct {
	t          *testing.T
	reconnects int
	done       atomic.Bool
	running    sync.WaitGroup
	operations atomic.Int64
	failed     atomic.Int64
	sent       []string      // subjects of the messages that were accepted
	slowest    time.Duration // longest time from acceptance to the mailbox
}

// use starts the clients. The test fails if an operation fails. When a daemon restarts,
// its sessions end, and clients connect again as all mail programs do. reconnects is
// how often they may do that for one operation.
func use(t *testing.T, reconnects int) *clients {
	c := &clients{t: t, reconnects: reconnects}
	t.Cleanup(func() {
		c.done.Store(true)
		c.running.Wait()
	})
	c.loop("imap", func(int) error { return c.try(func() error { return useIMAP(ben) }) })
	c.loop("jmap", func(int) error {
		return c.try(func() error { return useHTTP(http.MethodGet, "jmap", cem, http.StatusOK) })
	})
	c.loop("webdav", func(int) error {
		return c.try(func() error { return useHTTP("PROPFIND", "webdav", dora, http.StatusMultiStatus) })
	})
	c.loop("smtp-inbound", func(n int) error {
		subject := fmt.Sprintf("message-%d", n)
		if err := c.try(func() error { return deliver(ann, subject) }); err != nil {
			return err
		}
		c.sent = append(c.sent, subject)
		began := time.Now()
		err := c.try(func() error { return arrives(ann, len(c.sent)) })
		c.slowest = max(c.slowest, time.Since(began))
		return err
	})
	return c
}

func (c *clients) loop(service string, once func(int) error) {
	c.running.Go(func() {
		for n := 0; !c.done.Load(); n++ {
			began := time.Now()
			c.operations.Add(1)
			if err := once(n); err != nil {
				c.failed.Add(1)
				c.t.Errorf("%s: operation %d failed after %v: %v", service, n, time.Since(began), err)
			}
			time.Sleep(pace) // the pace of a client
		}
	})
}

func (c *clients) try(do func() error) error {
	err := do()
	for tries := 0; tries < c.reconnects && ended(err); tries++ {
		err = do()
	}
	return err
}

// ended reports whether the server ended the session of an operation.
func ended(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, testmail.ErrGoodbye) || testmail.Code(err) == 421
}

// stop ends the clients. The test fails unless the mailbox has each accepted message
// exactly once.
func (c *clients) stop() {
	c.t.Helper()
	c.done.Store(true)
	c.running.Wait()
	c.t.Logf("%d operations, %d failed; %d messages, the slowest in its mailbox after %v", c.operations.Load(), c.failed.Load(), len(c.sent), c.slowest)
	counts, err := subjects(ann)
	if err != nil {
		c.t.Error(err)
	}
	for _, subject := range c.sent {
		if counts[subject] != 1 {
			c.t.Errorf("%s was accepted once, and is in the mailbox %d times", subject, counts[subject])
		}
	}
}

// arrives waits until a mailbox has this many messages.
func arrives(user string, want int) error {
	var refused error
	late := await.Holds(patience, pace, func() error {
		c, err := openMailbox(user)
		if refused = err; refused != nil {
			return nil // a client has failed, so no later try counts
		}
		_ = c.Close()
		if c.Messages < want {
			return fmt.Errorf("accepted, but not in the mailbox after %v", patience)
		}
		return nil
	})
	return errors.Join(refused, late)
}

// subjects counts the messages in a mailbox by subject.
func subjects(user string) (map[string]int, error) {
	c, err := openMailbox(user)
	if err != nil {
		return nil, err
	}
	defer func() { _ = c.Close() }()
	lines, err := c.Ask("FETCH 1:1000000 BODY[]")
	if err != nil {
		return nil, err
	}
	counts := make(map[string]int)
	for _, line := range lines {
		if subject, ok := strings.CutPrefix(line, "Subject: "); ok {
			counts[subject]++
		}
	}
	return counts, nil
}
