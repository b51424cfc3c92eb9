package users

import (
	"context"
	"slices"

	v1 "roster/proto/roster/v1"
)

// WarnPortsOpen is the code of the notice that other hosts than the peers may reach the peer ports.
const WarnPortsOpen = "PEER_PORTS_OPEN"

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

// admit lets the known hosts reach the peer ports.
func (k *Keeper) admit(ctx context.Context) {
	k.mu.Lock()
	addresses := addressesAfter(k.addresses, k.newest)
	k.mu.Unlock()
	err := k.cfg.Admit(ctx, addresses)
	k.mu.Lock()
	defer k.mu.Unlock()
	k.notAdmitted = err
}
