package stalwart_test

import (
	"testing"

	"roster/agent/mailserver/stalwart"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
)

func TestOnlyANewEndpointReplacesTheProcessOfAnEarlierAgent(t *testing.T) {
	require.Real(t)
	t.Parallel()
	if _, inside := netns.Enter(t); !inside { // there, the ports are free
		return
	}
	n := newNode(t, specOf(t, claim("imap", 1143)), func(s settings) { s.users("boss") })
	restartAgent := func() int64 {
		d := n.driver()
		stalwart.ShortenStop(d)
		n.set(d, imapOpen)
		n.works(d)
		return n.modes(d, imapOpen).PID
	}
	first := restartAgent()
	if restartAgent() != first {
		t.Error("the same config has replaced the process")
	}
	n.spec.Services[0] = claim("imap", 1143, 2143)
	if restartAgent() == first {
		t.Error("the process without the port has stayed")
	}
}
