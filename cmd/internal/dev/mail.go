package dev

import (
	"context"
	"fmt"
	"time"

	"roster/agent/daemon/builtin"
	"roster/agent/health/check"
	"roster/cmd/internal/mailbox"
	"roster/internal/health/checkpart"
)

// checkEvery is the pause between two reads of the store, as with Dovecot.
const checkEvery = 2 * time.Second

// mailDaemon is the builtin driver with a mail server at its ports, and with simulated load.
type mailDaemon struct {
	*builtin.Driver
	nodeDemand
	server *mailbox.Server
}

var _ checkpart.Provider = mailDaemon{}

// CheckParts returns the default check. The agent has no other way to learn of a lost store.
func (d mailDaemon) CheckParts() []checkpart.Part {
	return []checkpart.Part{{Name: checkpart.StoreRead, Does: "reads the inbox", Try: d.readInbox, Interval: checkEvery, NeedsNoDaemon: true}}
}

func (d mailDaemon) readInbox(context.Context, checkpart.Attempt) error {
	if _, err := d.server.Inbox(); err != nil {
		return fmt.Errorf("%w: %w", check.ErrUnhealthy, err)
	}
	return nil
}

// Break cuts a node off from the store, until Fix. Its servers still greet.
func (c *Cluster) Break(id string) error { return c.on(id, (*node).loseStore, hasNoStore) }

// Fix gives a broken node its store back.
func (c *Cluster) Fix(id string) error { return c.on(id, (*node).regainStore, hasNoStore) }

func (n *node) loseStore() error {
	if !n.mail.Detach() {
		return fmt.Errorf("node %s is broken already", n.id)
	}
	return nil
}

func (n *node) regainStore() error {
	if !n.mail.Attach() {
		return fmt.Errorf("node %s has its store; after `roster dev kill`, use `roster dev revive %[1]s`", n.id)
	}
	return nil
}

func hasNoStore(m *member) error {
	return fmt.Errorf("%s is a member, and has no mail store\n  fix: name a node", m.name)
}

// HasMailbox reports whether all these members belong to one running `roster dev` with the account
// mailbox.User. The cluster id may be empty. It asks no member, so no other cluster can claim that.
func HasMailbox(members []string, clusterID string) bool {
	running := registered(socketDir())
	socket, err := choose(running, members, clusterID)
	return err == nil && running[socket].hasAll(members)
}
