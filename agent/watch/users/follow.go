package users

import (
	"cmp"
	"context"

	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// catchUp is follow, but twice for the first table of a boot. That one takes as long to write as
// another host needs to give up its groups and stop, so its routes may already lead nowhere.
func (k *Keeper) catchUp(ctx context.Context) error {
	was := k.state.Confirmed
	if err := k.follow(ctx); err != nil || was == k.state.Confirmed {
		return err
	}
	return k.follow(ctx)
}

// follow applies the newest table. It stores that first, so that a new process never goes back.
func (k *Keeper) follow(ctx context.Context) (err error) {
	s, before := &k.state, k.state.Table
	if s.Newest, s.Guard = k.current(); s.Newest != nil && !s.Newest.GetRecovering() {
		s.Table = s.Newest
		s.Open = s.Open.Or(usergroup.From(k.own(s.Table).GetOwned()))
	}
	s.Addresses = addressesAfter(s.Addresses, s.Newest)
	s.HadGuard = s.HadGuard || s.Guard.GetProven()
	if err := s.save(k.cfg); err != nil {
		return err
	}
	if s.Table != nil {
		if err := k.write(ctx, s.Table); err != nil {
			return err
		}
		k.disconnect(before, s.Table)
		err = k.release(ctx, k.spared(s.Table))
	} else {
		err = k.routeNobody(ctx)
	}
	s.Epoch, s.Version = s.Newest.GetEpoch(), s.Newest.GetVersion()
	return cmp.Or(err, s.save(k.cfg))
}

// routeNobody writes empty routes, once the grouping is known. Without routes, a refusal may look like a wrong password.
func (k *Keeper) routeNobody(ctx context.Context) error {
	k.mu.Lock()
	by := cmp.Or(k.state.Grouping, k.announced)
	k.mu.Unlock()
	if by == v1.Grouping_GROUPING_UNSPECIFIED {
		return nil
	}
	if err := k.cfg.Server.Route(ctx, usergroup.Routes{By: by}); err != nil {
		return err
	}
	k.state.Grouping = by
	return nil
}

// write gives the server its groups and routes. No login finds a route to this host for a group that
// it does not own, unless that login waits: new groups come first, and old ones go last.
func (k *Keeper) write(ctx context.Context, t *v1.UserTable) error {
	s, by, owned := &k.state, t.GetGrouping(), usergroup.From(k.own(t).GetOwned())
	tests := usergroup.TestsIn(t)
	gains := !owned.Without(s.Owned).Empty() || tests != s.Tests
	if by == s.Grouping && gains {
		if err := k.cfg.Server.Own(ctx, by, tests, owned.Or(s.Owned)); err != nil {
			return err
		}
	}
	if err := k.cfg.Server.Route(ctx, routes(t, k.own(t))); err != nil {
		return err
	}
	if err := k.cfg.Server.Own(ctx, by, tests, owned); err != nil {
		return err
	}
	s.Open, s.Tests = tests.Convert(s.Open, s.Tests), tests
	if by != s.Grouping {
		s.Open = tests.All()
	}
	if owned.OfUsers() != s.Owned.OfUsers() && usergroup.On(by) {
		k.cfg.Logger.Info("groups of users", "owned", owned.Len(), "version", t.GetVersion())
	}
	if s.Grouping, s.Peers, s.Owned, s.Confirmed = by, nil, owned, true; usergroup.On(by) {
		s.Peers = slice.Map(t.GetHosts(), usergroup.Peer)
	}
	return nil
}

// routes returns the routes of one host.
func routes(t *v1.UserTable, own *v1.UserHost) usergroup.Routes {
	r := usergroup.Routes{By: t.GetGrouping(), Tests: usergroup.TestsIn(t), WantsTests: t.GetTests() != nil}
	r.Wait = usergroup.Local(own).Or(usergroup.From(t.GetMoving())).Without(usergroup.From(own.GetOwned()))
	for _, h := range t.GetHosts() {
		there := usergroup.From(h.GetRouted()).Without(usergroup.Local(own))
		for group := range r.To {
			if there.Has(group) && h.GetAddress() != own.GetAddress() { // a machine that this one has replaced
				r.To[group] = h.GetAddress()
			}
		}
		r.Wait = r.Wait.Without(there)
	}
	return r
}

// spared returns the groups whose processes may go on: those that this host gets, and the test group in a visit.
// A process of an unknown user counts for every group, and may be a backup that a visit must not end.
func (k *Keeper) spared(t *v1.UserTable) usergroup.Set {
	groups := usergroup.Local(k.own(t))
	if t.GetTests().GetVisiting() {
		groups = groups.With(usergroup.Test)
	}
	return groups
}

// release ends the processes of the groups that this host neither owns nor spares. Without the guard, any
// group can have new ones.
func (k *Keeper) release(ctx context.Context, spared usergroup.Set) error {
	s := &k.state
	left := s.Open.Without(s.Owned)
	if usergroup.Fault(s.Guard, s.Grouping).Cause != "" {
		left = s.Tests.All().Without(s.Owned)
	}
	if left.Empty() {
		return nil
	}
	end := left.Without(spared)
	if !k.cfg.Acts() {
		end = usergroup.Set{}
	}
	open, err := k.cfg.Server.Release(ctx, s.Grouping, end)
	if ctx.Err() == nil {
		s.Open = s.Owned.Or(left.And(open))
	}
	return err
}
