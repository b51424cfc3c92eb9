package users

import (
	"context"
	"slices"

	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

// addressesAfter returns the addresses of the store's hosts after a table, which may be nil. A table
// in a recovery may lack hosts that still pass sessions on, so it only adds some.
func addressesAfter(known []string, t *v1.UserTable) (all []string) {
	if t == nil || t.GetRecovering() {
		all = slices.Clone(known)
	}
	for _, h := range t.GetHosts() {
		if h.GetAddress() != "" {
			all = append(all, h.GetAddress())
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// admit lets only the known hosts reach the peer ports.
func (k *Keeper) admit(ctx context.Context) {
	k.mu.Lock()
	addresses, hasPorts := addressesAfter(k.addresses, k.newest), k.review.HasPeerPorts
	k.mu.Unlock()
	var open diagnosis.Text
	if err := k.cfg.Admit(ctx, addresses, hasPorts); err != nil && hasPorts {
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
