package groups

import (
	"os"
	"testing"

	"roster/agent/host/hosttool"
	"roster/integration/rig/require"
)

const newPeer, secondPeer = "127.99.0.1:7430", "[fd00::2]:7430"

// trust calls Trust, and reports whether Dovecot was asked to reload.
func (n *node) trust(mayReload bool, peers ...string) bool {
	n.t.Helper()
	was, generation := n.reloadedFor, hosttool.Stamp(n.dir+"/run/config")
	must(n.t, n.Trust(n.t.Context(), peers, mayReload))
	if n.reloadedFor == was {
		return false
	}
	eventually(n.t, "Dovecot reloads", func() bool { return hosttool.Stamp(n.dir+"/run/config") != generation })
	return true
}

func (n *node) awaitUntrusted(count int, peers ...string) {
	n.t.Helper()
	eventually(n.t, "the guard knows the peers", func() bool {
		v := n.verdict(peers...)
		return v.fault == nil && v.unknown == nil && len(v.untrusted) == count
	})
}

func TestDovecotTrustsANewNodeAndKeepsItsSessions(t *testing.T) {
	require.Real(t)
	t.Parallel()
	n := newNode(t, correct()).own(all)
	n.routeTo(n, none).start()
	session := n.mustLogin("imap", ann)
	n.awaitUntrusted(2, newPeer, secondPeer)

	if n.trust(false, newPeer, secondPeer) {
		t.Error("an agent that only observes has reloaded Dovecot")
	}
	if !n.trust(true, newPeer, secondPeer) || n.trust(true, newPeer, secondPeer) {
		t.Error("Dovecot was not reloaded exactly once")
	}
	n.awaitUntrusted(0, newPeer, secondPeer, "127.37.0.1:7430") // the operator trusts the last one

	if n.trust(true, secondPeer, "127.37.0.1:7430") {
		t.Error("Dovecot was reloaded, although it trusts all peers")
	}
	n.reload()
	n.awaitUntrusted(1, newPeer, secondPeer)
	if !session.say("a NOOP").ok() {
		t.Errorf("the session has ended: %q", session.answer)
	}
	n.mustLogin("imap", ann)
}

func TestNoReloadForANewNodeEndsSessionsOrLoadsAnotherChange(t *testing.T) {
	require.Real(t)
	t.Parallel()
	endsSessions := "shutdown_clients = yes\n"
	for name, c := range map[string]struct {
		config string
		edit   func(*node)
	}{
		"an unfinished edit":         {correct(), func(n *node) { n.configure(correct() + "auth_verbose = yes\n") }},
		"a missing certificate":      {correct(), func(n *node) { must(n.t, os.Remove(n.dir+"/cert")) }},
		"a reload would end clients": {correct() + endsSessions, func(*node) {}},
		"no include":                 {passdb() + userdb(), func(*node) {}},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, c.config).start()
			n.verdict()
			if c.edit(n); n.trust(true, newPeer) {
				t.Error("Dovecot was reloaded")
			}
		})
	}
}
