package proxyheader

import (
	"errors"
	"maps"
	"net/netip"
	"slices"

	"roster/agent/decide"
	"roster/agent/mailserver"
	"roster/internal/mail/trust"
	"roster/internal/slice"
)

// This file has the decisions of a Keeper.

// progress says how far a daemon is set up.
type progress struct {
	state mailserver.HeaderState
	// lacksPorts is true if the agent's config lacks a port with the header.
	lacksPorts bool
}

// admitted returns the balancers among some that can use all ports of the daemon now.
func (p progress) admitted(balancers []netip.Addr) []netip.Addr {
	if p.lacksPorts || p.state.Unloaded {
		return nil
	}
	return slice.Filter(balancers, func(ip netip.Addr) bool { return slices.Contains(p.state.Balancers, ip) })
}

// needsChange reports whether a balancer that has joined cannot use the daemon, or whether the daemon may trust a
// host that is not wanted.
func (p progress) needsChange(joined, wanted []netip.Addr) bool {
	isUnwanted := func(ip netip.Addr) bool { return !slices.Contains(wanted, ip) }
	return len(p.admitted(joined)) < len(joined) || p.state.Unloaded || slices.ContainsFunc(p.state.Balancers, isUnwanted)
}

// restraintOf returns why the agent may not change the config of a daemon with a goal, or nil.
func restraintOf(goal decide.Goal, lacksRights bool) error {
	for _, service := range slices.Sorted(maps.Keys(goal.Services)) {
		switch blocked := goal.Services[service].Blocked; {
		case blocked.Observe:
			return errors.New("the node is not activated")
		case blocked.Why != "":
			return errors.New(blocked.Why)
		}
	}
	switch {
	case lacksRights:
		return errors.New("it may only observe")
	case goal.StopsDaemon:
		return errors.New("a maintenance works on the node")
	}
	return nil
}

// singleAddresses leaves out the networks among some balancers, since each host there could pose as any client.
func singleAddresses(balancers []string) (all []netip.Addr) {
	for _, text := range balancers {
		if network, valid := trust.Network(text); valid && network.IsSingleIP() {
			all = append(all, network.Addr())
		}
	}
	return all
}
