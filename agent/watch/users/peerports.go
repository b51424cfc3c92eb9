package users

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"roster/agent/host/hosttool"
	"roster/internal/diagnosis"
	"roster/proto/atomicfile"
)

// PeerPorts admits only the nodes of a store to the ports at which they pass sessions to this host. It owns one
// nftables table and its file, which the unit roster-gate loads at boot. The rules stay when the agent ends. It is
// not safe for concurrent use.
type PeerPorts struct {
	name, file string
	// rules were last loaded, and nft then printed listed. The table was still the same in generation.
	rules, listed []byte
	generation    uint32
}

// OpenPeerPorts returns the table of the agent with a data folder. It changes nothing.
func OpenPeerPorts(dir string) *PeerPorts {
	return &PeerPorts{name: hosttool.NftTable(dir) + "_peers", file: filepath.Join(dir, "peers.nft")}
}

// Admit refuses new connections to a number of ports, unless they come from this host or from a peer. own
// is an IP address with the first port, and peers may lack the port. It starts no process while nothing has changed.
func (t *PeerPorts) Admit(ctx context.Context, own string, ports int, peers []string) error {
	first, err := netip.ParseAddrPort(own)
	if err != nil {
		return diagnosis.Errorf("%q is not an IP address with a port; fix: set `peer_address`", own)
	}
	rules := t.rulesFor(first, ports, peers)
	if !bytes.Equal(rules, t.rules) || t.changed(ctx) {
		if _, err := hosttool.RunNft(ctx, rules, "-f", "-"); err != nil {
			return err
		}
		t.rules, t.listed = rules, t.list(ctx)
	}
	if saved, _ := os.ReadFile(t.file); bytes.Equal(saved, rules) {
		return nil
	}
	if err := atomicfile.Write(t.file, rules, 0o600); err != nil {
		return fmt.Errorf("save the rules for a reboot: %w", err)
	}
	return nil
}

// As in the gate, the chain also sees ports that the host forwards, and needs no connection tracking.
const peerRulesFormat = `# Written by the Roster agent, which replaces it.
table inet %[1]s
delete table inet %[1]s
table inet %[1]s {
  chain incoming {
    type filter hook prerouting priority -150; policy accept;
    iif "lo" accept
    %[2]s daddr %[3]s tcp dport %[4]d-%[5]d tcp flags & (syn|ack) == syn %[2]s saddr != { %[6]s } reject with tcp reset
  }
}
`

func (t *PeerPorts) rulesFor(first netip.AddrPort, ports int, peers []string) []byte {
	own, family := plain(first.Addr()), "ip6"
	if own.Is4() {
		family = "ip"
	}
	admitted := []string{own.String()}
	for _, peer := range peers {
		a, err := ipOf(peer) // an error is the fault of that node
		if err == nil && a.Is4() == own.Is4() && !slices.Contains(admitted, a.String()) {
			admitted = append(admitted, a.String())
		}
	}
	last := min(int(first.Port())+ports-1, math.MaxUint16)
	return fmt.Appendf(nil, peerRulesFormat, t.name, family, own, first.Port(), last, strings.Join(admitted, ", "))
}

// ipOf returns the IP address in a text that may have a port too.
func ipOf(text string) (netip.Addr, error) {
	if a, err := netip.ParseAddrPort(text); err == nil {
		return plain(a.Addr()), nil
	}
	a, err := netip.ParseAddr(text)
	return plain(a), err
}

// plain returns an IP address without its zone, which may contain any text.
func plain(a netip.Addr) netip.Addr { return a.Unmap().WithZone("") }

// changed reports whether another program has changed or deleted the table.
func (t *PeerPorts) changed(ctx context.Context) bool {
	now := hosttool.NftGeneration()
	if now != 0 && now == t.generation {
		return false
	}
	if listed := t.list(ctx); listed == nil || !bytes.Equal(listed, t.listed) {
		return true
	}
	t.generation = now
	return false
}

// list returns the table in the kernel, or nil.
func (t *PeerPorts) list(ctx context.Context) []byte {
	text, _ := hosttool.RunNft(ctx, nil, "list", "table", "inet", t.name)
	return text
}

// InForce reports whether the kernel is known to have the rules.
func (t *PeerPorts) InForce(ctx context.Context) bool {
	return bytes.Contains(t.list(ctx), []byte("reject"))
}

// Saved reports whether an agent has written the file.
func (t *PeerPorts) Saved() bool {
	_, err := os.Stat(t.file)
	return err == nil
}

// Remove deletes the table and its file, if there is one.
func (t *PeerPorts) Remove(ctx context.Context) error {
	if !t.Saved() {
		return nil
	}
	if err := hosttool.DeleteNftTable(ctx, t.name); err != nil {
		return err
	}
	return os.Remove(t.file)
}
