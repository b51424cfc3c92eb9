package discover

import (
	"net/netip"
	"strings"
	"testing"

	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/internal/slice"
)

func TestEndpointsGetALastingAddressOfThisHostAlone(t *testing.T) {
	require.Real(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	const (
		empty    = "ip addr flush scope global; ip link add name b type veth peer name a; ip link set dev a up; ip link set dev b up; add() { ip addr add $@; }; "
		own      = "add 192.0.2.1/24 dev b; add 2001:db8::1/64 dev b nodad; "
		wildcard = "0.0.0.0:25 [::]:25"
		both     = "192.0.2.1 2001:db8::1"
	)
	for name, c := range map[string]struct{ setup, listens, want string }{
		"shared on lo":       {own + "add 192.0.2.9/32 dev lo; add 2001:db8::9/128 dev lo", wildcard, both},
		"shared without ARP": {own + "ip link set dev a arp off; add 192.0.2.9/32 dev a", wildcard, both},
		"moving":             {own + "add 192.0.2.9/32 dev b; add 2001:db8::9/128 dev b nodad", wildcard, both},
		"deprecated":         {own + "add 2001:db8::9/64 dev b nodad preferred_lft 0", wildcard, both},
		"temporary":          {"echo 2 >/proc/sys/net/ipv6/conf/b/use_tempaddr; add 2001:db8::1/64 dev b nodad mngtmpaddr", wildcard, "2001:db8::1"},
		"down":               {own + "ip link set dev a down; add 198.51.100.1/24 dev a", wildcard, both},
		"only on lo":         {"add 192.0.2.9/32 dev lo", wildcard, "192.0.2.9"},
		"bound to both":      {own + "add 192.0.2.9/32 dev lo", "192.0.2.1:25 192.0.2.9:25", "192.0.2.1"},
		"bound to lo alone":  {own + "add 192.0.2.9/32 dev lo", "192.0.2.9:25", "192.0.2.9"},
	} {
		host := network.Host()
		host.Run("sh", "-ec", empty+c.setup)
		var got []string
		listens := slice.Map(strings.Fields(c.listens), netip.MustParseAddrPort)
		err := host.Do(func() error {
			for _, address := range listens {
				got = append(got, hostsAt(address, listens, nil)...)
			}
			return nil
		})
		if err != nil || strings.Join(got, " ") != c.want {
			t.Errorf("%s: %v, want %s; %v", name, got, c.want, err)
		}
	}
}
