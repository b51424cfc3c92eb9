package platform

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/await"
	"roster/integration/rig/netns"
	"roster/integration/rig/testmail"
)

const (
	// PublicName is the name for which clients verify certificates.
	PublicName = "mail." + accounts.Domain
	// Far is a user of another domain.
	Far = "bob@far.test"
	// Unreachable is in a domain whose MX refuses all connections.
	Unreachable = "bob@dead.test"
	// patience is how long a client waits for a whole session, and then for its message.
	patience = 20 * time.Second
)

// Client does the work of users and of other mail servers. It never retries. Many goroutines may use it.
type Client struct {
	p       *Platform
	address string
	from    *Host
}

// Client returns a client of the balancer.
func (p *Platform) Client() Client { return p.ClientOf(netns.Hub) }

// ClientOf returns a client of the servers at an IP address.
func (p *Platform) ClientOf(address string) Client { return Client{p: p, address: address} }

// From returns a client that runs on a host. The gate of that host does not stop it.
func (c Client) From(h *Host) Client {
	c.from = h
	return c
}

// NextUser returns each numbered account in turn. So no user is on two hosts at once, and no cache
// knows a user in the first round.
func (p *Platform) NextUser() string { return accounts.User(int(p.users.Add(1))) }

// Work uses all services at once, and returns their failures. A message must reach its destination.
func (c Client) Work() error {
	works := []func(user string) error{c.Save, c.Receive, c.Send}
	failures := make([]error, len(works))
	var running sync.WaitGroup
	for i, work := range works {
		running.Go(func() { failures[i] = work(c.p.NextUser()) })
	}
	running.Wait()
	return errors.Join(failures...)
}

// Receive hands a message for a user's alias to port 25, and waits until it is in the inbox.
func (c Client) Receive(user string) error {
	m := c.p.NewMessage(Far, accounts.Alias(user))
	if err := c.HandIn(m); err != nil {
		return err
	}
	return c.p.AwaitStored(m, user, "")
}

// Send submits a user's message to Far, and waits until the other domain has it.
func (c Client) Send(user string) error {
	m := c.p.NewMessage(user, Far)
	if err := c.Submit(m); err != nil {
		return err
	}
	return m.awaitIn(filepath.Join(c.p.Shared, "far", "mail"))
}

func (c Client) dialer() testmail.Dialer {
	dialer := testmail.Dialer{Limit: patience, Name: "mx.far.test"}
	if c.from != nil {
		dialer.Connect = c.from.Net.Dial
	}
	return dialer
}

func (c Client) at(port string) string { return net.JoinHostPort(c.address, port) }

// Verifying returns the TLS settings of a client that verifies the certificate.
func (c Client) Verifying() *tls.Config {
	return &tls.Config{ServerName: PublicName, RootCAs: c.p.roots}
}

// Message is a message with its envelope.
type Message struct {
	From, To, Text string

	id string
}

// NewMessage returns a small message with a new id.
func (p *Platform) NewMessage(from, to string) Message {
	id := fmt.Sprintf("<%d@client.test>", p.messages.Add(1))
	text := fmt.Sprintf("From: %s\r\nTo: %s\r\nMessage-ID: %s\r\nSubject: test\r\n\r\nA message from a test.\r\n", from, to, id)
	return Message{From: from, To: to, Text: text, id: id}
}

// AwaitStored waits until the store has a message in a user's folder, such as .Junk. The inbox is "".
func (p *Platform) AwaitStored(m Message, user, folder string) error {
	name, domain, _ := strings.Cut(user, "@")
	const newOrCur = "[nc][eu][wr]"
	return m.awaitIn(filepath.Join(p.Shared, "store", domain, name, "Maildir", folder, newOrCur, "*"))
}

func (m Message) awaitIn(pattern string) error {
	return await.Holds(patience, 100*time.Millisecond, func() error {
		paths, err := filepath.Glob(pattern)
		for _, path := range paths {
			text, _ := os.ReadFile(path) // Dovecot may have moved it
			if bytes.Contains(text, []byte(m.id)) {
				return nil
			}
		}
		return errors.Join(err, fmt.Errorf("the message for %s was accepted, but has not arrived", m.To))
	})
}
