package gate

import (
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/integration/rig/await"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
)

func TestARefusalKeepsSessionsAndSharedPortsAndEndsByItself(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	h := newHost(t, network)
	d, _ := h.daemon(Open(h.dir, []string{"mail"}), "mail", service("imap", at(143)), service("jmap", at(443)), service("webdav", at(443)))
	all := daemon.Set{"imap": daemon.Open, "jmap": daemon.Open, "webdav": daemon.Open}
	h.set(d, all)
	open := h.session(at(143))
	refuse := func(lasts time.Duration) {
		refused, err := d.(Refuser).Refuse(t.Context(), daemon.Set{"imap": daemon.Closed, "jmap": daemon.Closed, "webdav": daemon.Open}, lasts)
		if err != nil || len(refused["jmap"]) > 0 || len(refused["imap"]) > 0 != (lasts > 0) {
			t.Fatalf("refused %v, error %v", refused, err)
		}
	}
	refuse(time.Hour)
	h.refuses(at(143), atIPv6(143))
	h.accepts(at(443))
	h.observes(d, all)
	open.lives()
	refuse(0)
	h.accepts(at(143))

	refuse(time.Hour)
	refuse(100 * time.Millisecond)
	await.True(t, time.Minute, "the kernel ends the refusal", func() bool {
		conn, err := h.client.Dial(at(143))
		return err == nil && conn.Close() == nil
	})
}
