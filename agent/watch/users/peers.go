package users

import (
	"context"
	"sync"
	"time"

	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

const (
	// linksEvery is the pause between the tests of a host that answers. Its Dovecot logs each one.
	linksEvery = time.Minute
	// A host is unreached after this many failed tests in a row.
	unreachedAfter = 3
	// A host whose agent is heard may only be busy, so it gets more time.
	silentAnswersWithin = 3 * time.Second
	heardAnswersWithin  = 10 * time.Second
)

// ask returns whether some hosts answer, by ticket.
func (k *Keeper) ask(ctx context.Context, within time.Duration, hosts ...*v1.UserHost) map[string]bool {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	var wait sync.WaitGroup
	var mu sync.Mutex
	all := map[string]bool{}
	for _, h := range hosts {
		wait.Go(func() {
			answers := k.cfg.Server.Answers(ctx, h.GetAddress())
			mu.Lock()
			defer mu.Unlock()
			all[h.GetTicket()] = answers
		})
	}
	wait.Wait()
	return all
}

// testSilent reports whether the silent hosts that have users answer this one.
func (k *Keeper) testSilent(ctx context.Context) {
	t, _ := k.current()
	grouped := usergroup.On(t.GetGrouping()) || len(t.GetMoving()) > 0
	silent := slice.Filter(t.GetHosts(), func(h *v1.UserHost) bool {
		return grouped && h.GetSilent() && h != k.own(t) && h.GetAddress() != "" && len(h.GetOpen()) > 0
	})
	if answers := k.ask(ctx, silentAnswersWithin, silent...); ctx.Err() == nil {
		k.update(func(r *v1.UserReport) { r.Answers = answers })
	}
}

// links finds the hosts that should answer this one and do not, as behind a firewall.
type links struct {
	*Keeper
	// failures counts the failed tests of each host, by ticket.
	failures map[string]int
	began    time.Time
}

func (l *links) test(ctx context.Context) {
	t, _ := l.current()
	all := time.Since(l.began) >= linksEvery
	if all {
		l.began = time.Now()
	}
	peers := slice.Filter(t.GetHosts(), func(h *v1.UserHost) bool {
		return l.own(t).GetGuarded() && h != l.own(t) && h.GetGuarded() && !h.GetSilent()
	})
	answers := l.ask(ctx, heardAnswersWithin, slice.Filter(peers, func(h *v1.UserHost) bool {
		count, tested := l.failures[h.GetTicket()]
		return all || !tested || count > 0
	})...)
	failures := map[string]int{}
	for _, ticket := range slice.Map(peers, (*v1.UserHost).GetTicket) {
		failures[ticket] = 0
		if does, tested := answers[ticket]; tested && !does {
			failures[ticket] = l.failures[ticket] + 1
		}
	}
	l.failures = failures
	l.update(func(r *v1.UserReport) {
		was := r.GetReaches()
		r.Reaches = map[string]bool{}
		for _, h := range peers {
			if count := failures[h.GetTicket()]; count == 0 || count >= unreachedAfter || was[h.GetAddress()] {
				r.Reaches[h.GetAddress()] = count < unreachedAfter
			}
		}
	})
}

// disconnect ends the sessions that lead to hosts that have lost their power between two tables.
func (k *Keeper) disconnect(before, after *v1.UserTable) {
	for _, h := range before.GetHosts() {
		if len(h.GetRouted()) == 0 {
			continue
		}
		if now := slice.Find(after.GetHosts(), (*v1.UserHost).GetTicket, h.GetTicket()); now == nil || now.GetOff() {
			if err := k.cfg.Server.Disconnect(h.GetAddress()); err != nil {
				k.cfg.Logger.Warn("sessions that lead to a lost host stay open", "host", h.GetNode(), "error", err)
			}
		}
	}
}
