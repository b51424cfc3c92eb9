package stalwart_test

import (
	"maps"
	"slices"
	"testing"

	"roster/agent/mailserver/stalwart"
	"roster/agent/mailserver/stalwart/local"
	"roster/integration/rig/loopback"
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

func TestContractEachProtocolGetsAListener(t *testing.T) {
	require.Real(t)
	t.Parallel()
	services := slices.Sorted(maps.Keys(local.Protocols))
	spec, ports := specOf(t), loopback.Ports(t, len(services))
	for i, name := range services {
		spec.Services = append(spec.Services, claim(name, ports[i]))
	}
	n := newNode(t, spec, func(s settings) { s.users("boss") })
	d := n.driver()
	stalwart.ShortenStop(d)
	n.set(d, imapOpen)
	n.works(d)
	const forManagement = 2
	if listeners := n.objects("x:NetworkListener"); len(listeners) != len(services)+forManagement {
		t.Errorf("the listeners are %v", listeners)
	}
}
