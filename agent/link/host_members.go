package link

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"roster/internal/thishost"
	v1 "roster/proto/roster/v1"
)

const (
	// hostMembersEvery is how often the agent looks for members on its host.
	hostMembersEvery = time.Second
	// resolveEvery is how often it resolves the members' names again.
	resolveEvery = time.Minute
)

// hostMembers finds the members that stop with this host. Such a member runs here, or its
// address is one of this host. The second rule finds a member in a container with
// published ports, and keeps one that restarts.
type hostMembers struct {
	link *Link
	// resolved has the last answer for each API address. It outlasts a failure of DNS.
	resolved   map[string][]netip.Addr
	asked      []string
	resolvedAt time.Time
}

// watch updates the agent's report until ctx ends. It closes first after the first update.
func (h *hostMembers) watch(ctx context.Context, first chan<- struct{}) {
	report := func(found []string) { h.link.cfg.Reports.PutHost(func(b *v1.Heartbeat) { b.HostMembers = found }) }
	if h.link.cfg.Dial != nil { // the members are not in this host's network
		report(h.link.cfg.HostMembers)
		close(first)
		return
	}
	report(h.find(ctx))
	close(first)
	for h.link.cfg.Ticks.Wait(ctx, hostMembersEvery) {
		report(h.find(ctx))
	}
}

// find returns the API addresses of the members on this host, sorted.
func (h *hostMembers) find(ctx context.Context) (here []string) {
	addresses := h.link.membership.addresses()
	if !slices.Equal(addresses, h.asked) || time.Since(h.resolvedAt) > resolveEvery {
		h.resolve(ctx, addresses)
	}
	own := sync.OnceValue(thishost.Addresses)
	for _, address := range addresses {
		if slices.ContainsFunc(h.resolved[address], func(ip netip.Addr) bool { return slices.Contains(own(), ip) }) ||
			thishost.HasMember(h.link.membership.clusterID(), address) {
			here = append(here, address)
		}
	}
	return here
}

func (h *hostMembers) resolve(ctx context.Context, addresses []string) {
	answers := make([][]netip.Addr, len(addresses))
	var lookups sync.WaitGroup
	for i, address := range addresses {
		lookups.Go(func() {
			host, _, _ := net.SplitHostPort(address)
			var err error
			if answers[i], err = thishost.Resolve(ctx, host); err != nil {
				answers[i] = h.resolved[address]
			}
		})
	}
	lookups.Wait()
	h.resolved, h.asked, h.resolvedAt = map[string][]netip.Addr{}, addresses, time.Now()
	for i, address := range addresses {
		h.resolved[address] = answers[i]
	}
}
