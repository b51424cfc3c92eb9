package users

import (
	"context"
	"errors"
	"slices"
	"strings"

	"roster/internal/diagnosis"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// addressesAfter returns the addresses of the store's hosts after a table, which may be nil. Those
// from which a host only connects have no port. A table in a recovery may lack hosts that still pass sessions on,
// so it only adds some.
func addressesAfter(known []string, t *v1.UserTable) (all []string) {
	if t == nil || t.GetRecovering() {
		all = slices.Clone(known)
	}
	for _, h := range t.GetHosts() {
		if h.GetAddress() != "" {
			all = append(all, h.GetAddress())
		}
		all = append(all, h.GetSources()...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Peers are the hosts that may reach the peer ports.
type Peers struct {
	// Addresses are IP addresses, with or without a port.
	Addresses []string
	// Unknown says why a host that passes sessions on may use another address. It is nil if none does.
	Unknown error
}

// unknownSources returns the value of Peers.Unknown. The caller holds the lock.
func (k *Keeper) unknownSources() error {
	if !usergroup.On(k.report.GetGrouping()) {
		return nil
	}
	if k.newest == nil {
		return errors.New("no member has named the other nodes yet")
	}
	unknown := slice.Filter(k.newest.GetHosts(), func(h *v1.UserHost) bool {
		return h != k.own(k.newest) && !h.GetOff() && len(h.GetSources()) == 0
	})
	if len(unknown) == 0 {
		return nil
	}
	return diagnosis.Errorf("the addresses of %s are not known yet; fix: finish the upgrade of all members and agents",
		strings.Join(slice.Map(unknown, (*v1.UserHost).GetNode), ", "))
}

// admit lets only the known hosts reach the peer ports.
func (k *Keeper) admit(ctx context.Context) {
	k.mu.Lock()
	addresses, hasPorts := addressesAfter(k.addresses, k.newest), k.review.HasPeerPorts
	peers := Peers{Addresses: addresses, Unknown: k.unknownSources()}
	k.mu.Unlock()
	var open diagnosis.Text
	if err := k.cfg.Admit(ctx, peers, hasPorts); err != nil && hasPorts {
		open = portsOpen(err)
	}
	if ctx.Err() == nil {
		k.update(func(*v1.UserReport) { k.review.PortsOpen = open })
	}
}

// portsOpen says that the peer ports are not protected, and why.
func portsOpen(why error) diagnosis.Text {
	return diagnosis.Sprintf("any host may store mail at the peer ports without a login, because %v; "+
		"fix: if your own firewall admits only the nodes, write `protect_peer_ports: false` in the agent's config", why)
}
