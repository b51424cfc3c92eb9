package config

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"roster/agent/mailserver/known"
	"roster/agent/watch/users"
	"roster/internal/users/usergroup"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

// Peers has the keys `fence_test`, `fence_timeout` and `protect_peer_ports`.
type Peers struct {
	FenceTest    []string
	FenceTimeout time.Duration
	ProtectPorts bool
}

func sharesUsers(d *filev1.DaemonConfig) bool {
	_, can := known.As[users.Provider](d)
	return can && IsSharedStorage(d.GetStorage())
}

// KeepsUsers reports whether a daemon is the one that can be in a pool with `users`.
func KeepsUsers(c Config, d *filev1.DaemonConfig) bool {
	return sharesUsers(d) && c.Daemons[slices.IndexFunc(c.Daemons, sharesUsers)] == d
}

// namesNode reports whether a command has a program, and an argument with the node.
func namesNode(argv []string) bool {
	return argv[0] != "" && slices.ContainsFunc(argv[1:], func(word string) bool { return strings.Contains(word, users.FencedNode) })
}

// fence checks `fence` and the keys that belong to it.
func (c *checker) fence() {
	if len(c.Fence) > 0 && !namesNode(c.Fence) {
		c.add(strictyaml.Path{"fence"}, `write a list such as [/usr/local/sbin/power-off, "{node}"]`, "no argument of the command names the node to power off")
	}
	switch at, test := (strictyaml.Path{"fence_test"}), c.Peers.FenceTest; {
	case len(test) == 0:
	case len(c.Fence) == 0:
		c.add(at, "add `fence`, or remove this key", "there is no fence to test")
	case !namesNode(test):
		c.add(at, `write a list such as [/usr/local/sbin/power-status, "{node}"]`, "no argument of the command names the node to test")
	case len(test) >= len(c.Fence) && slices.Equal(test[:len(c.Fence)], c.Fence):
		// A script that ignores its further arguments would run the fence.
		c.add(at, "use another program, or give each of the two commands its own action, such as off and status",
			"it begins with the whole command `fence`, so it could power all other hosts off")
	}
	switch at, limit := (strictyaml.Path{"fence_timeout"}), c.Peers.FenceTimeout; {
	case limit == 0:
	case len(c.Fence) == 0:
		c.add(at, "add `fence`, or remove this key", "there is no fence to limit")
	case limit < usergroup.ShortestFence || limit > usergroup.LongestFence:
		c.add(at, "write a time such as 5m", "%v is not between %v and %v", limit, usergroup.ShortestFence, usergroup.LongestFence)
	}
}

// users checks the keys for pools with `users`.
func (c *checker) users() {
	c.fence()
	if c.Peers.ProtectPorts && !slices.ContainsFunc(c.Daemons, sharesUsers) {
		c.add(strictyaml.Path{"protect_peer_ports"}, "remove it", "only a daemon with `preset: dovecot` and a shared `storage` has peer ports")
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
