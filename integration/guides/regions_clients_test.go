package guides

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"roster/integration/rig/nameserver"
	"roster/integration/rig/testmail"
)

// patience is how long a client of a region waits for an answer.
const patience = 20 * time.Second

// dial connects to the first address of a name below the zone. So each wrong address fails some operation.
func dial(nameAndPort string) (net.Conn, error) {
	name, port, _ := net.SplitHostPort(nameAndPort)
	addresses, err := nameserver.Lookup(nameserver.Resolver, name)
	if err != nil {
		return nil, err
	}
	return net.DialTimeout("tcp", net.JoinHostPort(addresses[0], port), 5*time.Second)
}

func (r region) openInbox() (*testmail.IMAP, error) {
	client := testmail.Dialer{Connect: dial, Patience: patience, TLS: testmail.AnyCertificate()}
	return client.Inbox("imap."+r.name+":993", "ann@example.org", password)
}

func (r region) useIMAP() error {
	session, err := r.openInbox()
	if err != nil {
		return fmt.Errorf("imap: %w", err)
	}
	return session.Logout()
}

func (r region) useJMAP() error {
	browser := http.Client{Timeout: patience, Transport: &http.Transport{
		DialContext:       func(_ context.Context, _, address string) (net.Conn, error) { return dial(address) },
		TLSClientConfig:   testmail.AnyCertificate(),
		DisableKeepAlives: true,
	}}
	answer, err := browser.Get("https://ann%40example.org:" + password + "@jmap." + r.name + "/jmap/session")
	if err != nil {
		return err
	}
	_ = answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return errors.New("jmap: " + answer.Status)
	}
	return nil
}

// senders counts the messages. Stalwart takes only 25 an hour from one domain, so each has its own.
var senders atomic.Int64

func (r region) useSMTP() error {
	session, err := testmail.Dialer{Connect: dial, Patience: patience}.SMTP("smtp-inbound." + r.name + ":25")
	if err != nil {
		return fmt.Errorf("smtp: %w", err)
	}
	defer func() { _ = session.Close() }()
	from := fmt.Sprintf("bob@sender-%d.test", senders.Add(1))
	if err := session.Send(from, "boss@example.org", "From: "+from+"\r\nSubject: hello\r\n\r\nHello\r\n"); err != nil {
		return fmt.Errorf("smtp: %w", err)
	}
	_ = session.Quit() // the message is accepted
	return nil
}

// work uses three services once, under the names of the region.
func (r region) work() error { return errors.Join(r.useIMAP(), r.useJMAP(), r.useSMTP()) }

// regionalClients work in some regions again and again, and never repeat an operation.
type regionalClients struct {
	t              *testing.T
	done           atomic.Bool
	running        sync.WaitGroup
	rounds, failed atomic.Int64
}

func (s *site) useRegions(in ...region) *regionalClients {
	c := &regionalClients{t: s.t}
	s.t.Cleanup(c.end)
	for _, r := range in {
		c.running.Go(func() {
			for !c.done.Load() {
				c.rounds.Add(1)
				if err := r.work(); err != nil {
					c.failed.Add(1)
					s.t.Errorf("%s: a client of region %s has failed: %v", time.Now().UTC().Format(time.TimeOnly), r.name, err)
				}
				time.Sleep(time.Second) // the pace of a client
			}
		})
	}
	return c
}

func (c *regionalClients) end() {
	c.done.Store(true)
	c.running.Wait()
}

func (c *regionalClients) stop(during string) {
	c.end()
	c.t.Logf("during %s, %d of %d rounds of IMAP, JMAP and SMTP failed", during, c.failed.Load(), c.rounds.Load())
}
