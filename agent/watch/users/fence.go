package users

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"roster/internal/slice"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// orderLasts is how long a fence may begin or go on after a member has last repeated its order.
const orderLasts = 10 * time.Second

var (
	errCancelled = errors.New("the order was cancelled, or no member repeats it")
	errAnswers   = errors.New("the host answers again")
)

// order returns the table if it has a fence for this agent without a result. holds reports whether
// that fence may run now.
func (k *Keeper) order() (t *v1.UserTable, holds bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	f := k.newest.GetFence()
	if f.GetRunner() != k.cfg.Node || f.GetId() == k.report.GetFenceId() {
		return nil, false
	}
	return k.newest, !f.GetCancelled() && time.Since(k.heard) < orderLasts && k.cfg.Fence != nil && k.cfg.Acts()
}

// fence runs the fence that the table asks of this agent, and reports its result.
func (k *Keeper) fence(ctx context.Context) {
	t, _ := k.order()
	if t == nil {
		return
	}
	err := k.powerOff(ctx, t)
	k.cfg.Logger.Warn("fence has ended", "host", t.GetFence().GetNode(), "error", err)
	k.update(func(r *v1.UserReport) {
		if k.newest.GetEpoch() != t.GetEpoch() {
			return
		}
		if r.FenceId, r.FenceError = t.GetFence().GetId(), ""; err != nil {
			r.FenceError = fmt.Sprintf("on %s, %v", k.cfg.Node, err)
		}
	})
}

// powerOff runs the command, for as long as the order holds.
func (k *Keeper) powerOff(ctx context.Context, t *v1.UserTable) error {
	holds := func() bool {
		now, holds := k.order()
		return holds && now.GetEpoch() == t.GetEpoch() && now.GetFence().GetId() == t.GetFence().GetId()
	}
	if h := slice.Find(t.GetHosts(), (*v1.UserHost).GetTicket, t.GetFence().GetTicket()); h == nil || k.ask(ctx, silentAnswersWithin, h)[h.GetTicket()] {
		return errAnswers
	}
	if !holds() {
		return errCancelled
	}
	var watch sync.WaitGroup
	defer watch.Wait()
	ctx, cancel := context.WithTimeout(ctx, k.cfg.FenceLimit())
	defer cancel()
	watch.Go(func() {
		for pause.For(ctx, closingEvery) {
			if !holds() {
				cancel()
			}
		}
	})
	return k.cfg.Fence(ctx, t.GetFence().GetNode())
}
