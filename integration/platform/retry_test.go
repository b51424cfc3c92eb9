package platform

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/cluster"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
)

// queued is a message of `postqueue -j`.
type queued struct {
	Folder     string `json:"queue_name"`
	ID         string `json:"queue_id"`
	Sender     string
	Recipients []struct {
		Reason string `json:"delay_reason"`
	}
}

// queueBySender returns the messages of a host, by the local part of their sender.
func (p *fixture) queueBySender(h *platform.Host) map[string]queued {
	all := map[string]queued{}
	for line := range strings.Lines(h.Sh("postqueue -j")) {
		var m queued
		p.Must(json.Unmarshal([]byte(line), &m))
		name, _, _ := strings.Cut(m.Sender, "@")
		all[name] = m
	}
	return all
}

// Postfix itself would try again after five to ten minutes.
func TestMailThatDovecotHasDeferredIsRetriedSoonAndNoOtherMail(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	user, paused := accounts.User(101), accounts.User(102)
	p := boot(t, platform.Options{Hosts: 1, Configure: `postconf -M 'paused/unix=paused unix - - y - - lmtp'
		postconf defer_transports=paused 'transport_maps=inline:{` + paused + `=paused:unix:private/dovecot-lmtp}'`})
	if p == nil {
		return
	}
	h := p.Hosts[0]
	p.Adopt()
	p.Serve()
	p.Must(p.ClientOf(h.Net.Address).Receive(user))
	mailbox := strings.TrimSpace(h.Sh("doveadm mailbox path -u " + user + " INBOX"))
	repairMailbox := platform.ReadOnly(mailbox)(h)
	repairReceiver := platform.Refused(platform.ReceiverPort)(h)

	// Each message has its name as its sender.
	stay := map[string]string{
		"held": user, "paused": paused, "partly-paused": user + " " + paused, "far": platform.Far, "partly-far": user + " " + platform.Far,
	}
	send := func(name, to string) {
		h.Sh("echo hello | sendmail -f " + name + "@" + accounts.Domain + " " + to)
		cluster.Until(t, platform.Bound, name+" is deferred", func() error {
			if m := p.queueBySender(h)[name]; m.Folder != "deferred" {
				return fmt.Errorf("it is %+v", m)
			}
			return nil
		})
	}
	for name, to := range stay {
		send(name, to)
	}
	cluster.Until(t, platform.Bound, "a message is on hold", func() error {
		h.Sh("postsuper -h " + p.queueBySender(h)["held"].ID)
		if m := p.queueBySender(h)["held"]; m.Folder != "hold" {
			return fmt.Errorf("it is %+v", m)
		}
		return nil
	})
	send("leaves", user)
	t.Logf("Postfix has deferred it: %+v", p.queueBySender(h)["leaves"])

	repairMailbox()
	repairReceiver()
	began := time.Now()
	cluster.Until(t, platform.Bound, "the message leaves", func() error {
		if m, stays := p.queueBySender(h)["leaves"]; stays {
			return fmt.Errorf("it is %+v", m)
		}
		return nil
	})
	t.Logf("it has left %.0f s after the repair", time.Since(began).Seconds())
	time.Sleep(20 * time.Second) // a further round of retries must send nothing
	hasAllRecipients := func(m queued, to string) bool { return len(m.Recipients) == len(strings.Fields(to)) }
	if left := p.queueBySender(h); !maps.EqualFunc(left, stay, hasAllRecipients) {
		t.Errorf("the queue has %+v", left)
	}
}
