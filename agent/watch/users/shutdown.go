package users

import (
	"context"
	"time"

	"roster/internal/users/usergroup"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// closesWithin is how long a shutdown waits for the users' processes. A delivery gets 20 s.
	closesWithin = 40 * time.Second
	// takenWithin is how long it then waits for the members.
	takenWithin = 10 * time.Second
)

// MayLeave reports whether the host has something to give up at a shutdown.
func (k *Keeper) MayLeave() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.confirmed && usergroup.On(k.report.GetGrouping())
}

// Leave closes all groups and gives them up, once Run has ended. Other hosts then get them without a fence.
// If a process stays, the groups stay with this host, as after a crash.
func (k *Keeper) Leave(ctx context.Context) {
	<-k.ended
	if !k.MayLeave() {
		return
	}
	if err := k.closeAll(ctx); err != nil {
		k.cfg.Logger.Warn("the host shuts down, and keeps its users", "error", err)
		return
	}
	k.publish(nil)
	k.update(func(r *v1.UserReport) { r.GaveUp = true })
	k.cfg.Logger.Info("the host shuts down, and has given up its users", "confirmed", k.awaitTaken(ctx))
}

// closeAll returns nil once no process has a mailbox open, and none can open one.
func (k *Keeper) closeAll(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, closesWithin)
	defer cancel()
	s := &k.state
	_, s.Guard = k.current()
	if fault := usergroup.Fault(s.Guard, s.Grouping); fault.Cause != "" {
		return fault.Wrap(nil)
	}
	s.Leaves = true // a shutdown may be cancelled, and the next process must not follow the stored table
	if err := s.save(k.cfg); err != nil {
		return err
	}
	if err := k.cfg.Server.Own(ctx, s.Grouping, s.Tests, usergroup.Set{}); err != nil {
		return err
	}
	s.Owned = usergroup.Set{}
	for {
		if err := k.release(ctx, usergroup.Set{}); err == nil && s.Open.Empty() {
			return nil
		}
		if !pause.For(ctx, closingEvery) {
			return ctx.Err()
		}
	}
}

// awaitTaken reports whether a leader has answered since the last report, with a table that leaves this
// host no groups.
func (k *Keeper) awaitTaken(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, takenWithin)
	defer cancel()
	reported := time.Now()
	isTaken := func() bool {
		k.mu.Lock()
		defer k.mu.Unlock()
		own := k.own(k.newest)
		return k.heard.After(reported) && len(own.GetOpen()) == 0 && usergroup.Local(own).Empty()
	}
	for !isTaken() {
		if !pause.For(ctx, closingEvery) {
			return false
		}
	}
	return true
}
