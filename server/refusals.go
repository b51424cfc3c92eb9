package server

import (
	"context"
	"time"

	"roster/client/identity"
	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	"roster/server/channel"
	"roster/server/trust/accept"
)

const (
	// refusalEvery is the minimum time between two refusal events for one source address.
	refusalEvery = 10 * time.Minute
	// anyRefusalEvery is the minimum time between two refusal events for all sources. It
	// keeps an attacker with many addresses from flooding the event history.
	anyRefusalEvery = 10 * time.Second
)

// refusals records refused calls as events, with rate limits.
type refusals struct {
	sources, all accept.LogLimiter
	next         chan *storev1.Envelope
}

func newRefusals() *refusals {
	return &refusals{
		sources: accept.LogLimiter{Every: refusalEvery}, all: accept.LogLimiter{Every: anyRefusalEvery},
		next: make(chan *storev1.Envelope, 1),
	}
}

// note queues an event for a refused call if the rate limits allow it. It never blocks.
func (r *refusals) note(who identity.Identity, what, source string) {
	now := time.Now()
	if !r.sources.Allow(source, now) {
		return
	}
	if !r.all.Allow("", now) {
		r.sources.Forget(source) // not recorded, so it must not count against the source
		return
	}
	caller := ""
	if !who.IsZero() {
		caller = who.URI()
	}
	access := &storev1.NoteAccess{Kind: fsm.EventAccessRefused, Address: source, Subject: what}
	channel.Offer(r.next, &storev1.Envelope{Caller: caller, Command: fsm.Command(access)})
}

// recordRefusals proposes the queued events until ctx ends. If a write fails, for example
// without a leader, the event is dropped.
func (m *Member) recordRefusals(ctx context.Context) error {
	for e := range channel.Values(ctx, m.refusals.next) {
		limited, cancel := context.WithTimeout(ctx, announceWithin)
		if _, err := m.leader.Propose(limited, e.GetCaller(), "", e.GetCommand()); err != nil {
			m.log.Debug("a refusal was not recorded as an event", "error", err)
		}
		cancel()
	}
	return nil
}
