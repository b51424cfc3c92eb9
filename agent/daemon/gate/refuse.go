package gate

import (
	"context"
	"fmt"
	"hash/crc32"
	"net/netip"
	"slices"
	"time"

	"roster/agent/daemon"
	"roster/agent/host/hosttool"
	v1 "roster/proto/roster/v1"
)

// Refuser is a driver that can refuse new clients for a short time, even while its daemon
// hangs. The drivers of New are Refusers.
type Refuser interface {
	// Refuse refuses new connections to the services that are Closed in want, and returns
	// their endpoints by service. A port that an Open service shares stays open. The kernel
	// ends the refusal after lasts, so that it never outlives an agent for long. Each call
	// replaces the last one, and 0 ends it now.
	Refuse(ctx context.Context, want daemon.Set, lasts time.Duration) (map[string][]*v1.Endpoint, error)
}

// Refuse uses a table of its own, which is not saved for a reboot. It never refuses the clients of
// another program.
func (d *driver) Refuse(ctx context.Context, want daemon.Set, lasts time.Duration) (map[string][]*v1.Endpoint, error) {
	name := fmt.Sprintf("%s_sick_%08x", d.table.name, crc32.ChecksumIEEE([]byte(d.spec.Name)))
	d.mu.Lock()
	foreign := d.foreign
	d.mu.Unlock()
	if lasts < time.Millisecond || foreign {
		return nil, hosttool.DeleteNftTable(ctx, name)
	}
	at := d.addresses()
	below, closed, refused := at.below(daemon.Open, want), make(closedAddresses), make(map[string][]*v1.Endpoint)
	for _, s := range at.services {
		for _, e := range s.GetEndpoints() {
			if want[s.GetName()] == daemon.Closed && slices.Contains(below, e) {
				refused[s.GetName()] = append(refused[s.GetName()], e)
				for _, p := range at.of(e) {
					closed[p] = d.spec.Name
				}
			}
		}
	}
	if _, err := hosttool.RunNft(ctx, closed.expiringRules(name, lasts), "-f", "-"); err != nil {
		return nil, err
	}
	return refused, nil
}

// Shield refuses connections from other hosts to a port at all addresses, until the caller
// calls lift. It is for a short-lived process that cannot be told to listen on loopback.
// dir is a folder that belongs to the caller; it gives the rules their name.
func Shield(ctx context.Context, dir string, port uint16) (lift func(), err error) {
	name := hosttool.NftTable(dir) + "_shield"
	closed := closedAddresses{netip.AddrPortFrom(netip.Addr{}, port): "shield"}
	_, err = hosttool.RunNft(ctx, closed.rules(name), "-f", "-")
	// If the rules stay, the next Shield replaces them.
	return func() { _, _ = hosttool.RunNft(context.WithoutCancel(ctx), nil, "delete", "table", "inet", name) }, err
}
