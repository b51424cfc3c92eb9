package users

import (
	"context"

	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// checkGuard begins after the first routes. The server then writes its part of the config, and an
// operator who included that earlier would refuse all users.
func (k *Keeper) checkGuard(ctx context.Context) {
	if !k.begun() {
		return
	}
	k.trustPeers(ctx)
	t, _ := k.current()
	peers := slice.Filter(t.GetHosts(), func(h *v1.UserHost) bool { return h != k.own(t) && !h.GetSilent() })
	guard := k.cfg.Server.Guard(ctx, slice.Map(peers, (*v1.UserHost).GetAddress))
	if guard.GetFault() != "" && ctx.Err() == nil {
		k.update(func(r *v1.UserReport) { r.Guard = guard }) // a fault does not wait for the review
	}
	if review := k.cfg.Server.Review(ctx); ctx.Err() == nil {
		k.update(func(r *v1.UserReport) {
			review.PortsOpen = k.review.PortsOpen
			r.Guard, k.review = guard, review
		})
	}
}

// trustPeers keeps the server's list of peers current. If that fails, the guard reports the missing ones.
func (k *Keeper) trustPeers(ctx context.Context) {
	k.mu.Lock()
	addresses := addressesAfter(k.addresses, k.newest)
	k.mu.Unlock()
	err := k.cfg.Server.Trust(ctx, addresses, k.cfg.Acts())
	if err != nil && !k.trustFailed && ctx.Err() == nil {
		k.cfg.Logger.Warn("the mail server may not trust all nodes of its store", "error", err)
	}
	k.trustFailed = err != nil
}

// Notices returns the warnings about the server's config and its ports.
func (k *Keeper) Notices() []*v1.Notice {
	k.mu.Lock()
	defer k.mu.Unlock()
	all := k.review.Notices(k.report.GetGuard(), k.report.GetGrouping())
	if open := k.review.PortsOpen; open.Cause != "" {
		all = append(all, open.Warning(usergroup.WarnPortsOpen))
	}
	return all
}
