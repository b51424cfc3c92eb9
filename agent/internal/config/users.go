package config

import (
	"net/netip"
	"slices"
	"strings"

	"roster/agent/internal/mailserver"
	"roster/agent/internal/mailserver/known"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// FencedNode stands for the node in the command `fence`.
const FencedNode = "{node}"

func sharesUsers(d *filev1.DaemonConfig) bool {
	_, can := known.As[mailserver.UserKeeper](d)
	return can && IsSharedStorage(d.GetStorage())
}

// KeepsUsers reports whether a daemon is the one that can be in a pool with `users`.
func KeepsUsers(c Config, d *filev1.DaemonConfig) bool {
	return sharesUsers(d) && c.Daemons[slices.IndexFunc(c.Daemons, sharesUsers)] == d
}

// MixesUsers returns a warning for a daemon whose users other nodes may open at the same time, or nil.
func MixesUsers(d *filev1.DaemonConfig) *v1.Reason {
	if !sharesUsers(d) || d.GetUserProxy() {
		return nil
	}
	return reasons.New(reasons.UsersMixed, "store", d.GetStorage())
}

// users checks `fence` and `peer_address`.
func (c *checker) users() {
	if len(c.Fence) > 0 && (c.Fence[0] == "" || !slices.ContainsFunc(c.Fence[1:], func(word string) bool { return strings.Contains(word, FencedNode) })) {
		c.add(strictyaml.Path{"fence"}, `write a list such as [/usr/local/sbin/power-off, "{node}"]`, "no argument of the command names the node to power off")
	}
	for i, d := range c.Daemons {
		at := strictyaml.Path{"daemons"}.Item(i).To("peer_address")
		switch address, err := netip.ParseAddrPort(d.GetPeerAddress()); {
		case d.GetPeerAddress() == "":
		case !KeepsUsers(c.Config, d):
			c.add(at, "remove it", "only the first daemon with `preset: dovecot` and a shared `storage` has peers")
		case err != nil || address.Addr().IsUnspecified() || address.Port() == 0 || address.Port() > 65530:
			c.add(at, "write an IP address of this host and the first of six free ports, as 10.0.0.11:7430", "%q is not an address for peers", d.GetPeerAddress())
		}
	}
}
