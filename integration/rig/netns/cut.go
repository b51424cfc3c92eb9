package netns

import (
	"fmt"
	"strings"
)

// Refuse drops packets from other hosts to this one. If ports are given, it drops only
// packets to these ports. fix undoes it.
func (h *Host) Refuse(ports string, from ...*Host) (fix func()) {
	h.network.t.Helper()
	rules := func(verb string) {
		for _, other := range from {
			rule := []string{"iptables", "-w", verb, "INPUT", "-s", other.Address}
			if ports != "" {
				rule = append(rule, "-p", "tcp", "--dport", ports)
			}
			h.Run(append(rule, "-j", "DROP")...)
		}
	}
	rules("-A")
	return func() { rules("-D") }
}

// Part drops all packets between the hosts of two sides. All hosts are cut off at the
// same moment. fix undoes it.
func (n *Network) Part(one, other []*Host) (fix func()) {
	n.t.Helper()
	n.parts++
	table := fmt.Sprintf("part%d", n.parts)
	set := func(hosts []*Host) string {
		var addresses []string
		for _, h := range hosts {
			addresses = append(addresses, h.Address)
		}
		return "{ " + strings.Join(addresses, ", ") + " }"
	}
	n.run("nft", fmt.Sprintf(`table bridge %s {
	chain forward {
		type filter hook forward priority 0
		ip saddr %[2]s ip daddr %[3]s drop
		ip saddr %[3]s ip daddr %[2]s drop
	}
}`, table, set(one), set(other)))
	return func() { n.run("nft", "delete", "table", "bridge", table) }
}

// Cut drops all packets between these hosts and these ports of the hub, in both
// directions. The hosts get no reset and no refusal. All hosts are cut off at the same
// moment, even on a busy machine.
func (n *Network) Cut(ports string, hosts ...*Host) { n.filter("-A", ports, hosts) }

// Fix undoes a Cut of the same hosts and ports.
func (n *Network) Fix(ports string, hosts ...*Host) { n.filter("-D", ports, hosts) }

func (n *Network) filter(verb, ports string, hosts []*Host) {
	n.t.Helper()
	var all []string
	for _, h := range hosts {
		all = append(all, h.Address)
	}
	addresses := strings.Join(all, ",")
	n.run("iptables", "-w", verb, "INPUT", "-p", "tcp", "-s", addresses, "--dport", ports, "-j", "DROP")
	n.run("iptables", "-w", verb, "OUTPUT", "-p", "tcp", "-d", addresses, "--sport", ports, "-j", "DROP")
}
