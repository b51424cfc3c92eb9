package server

import (
	"context"
	"time"

	"roster/client/identity"
	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	"roster/server/loglimit"
)

const (
	// refusalEvery is how often the refusals of one source become an event.
	refusalEvery = 10 * time.Minute
	// anyRefusalEvery is the least time between two such events of this member. So an
	// attacker with many addresses cannot push other events out.
	anyRefusalEvery = 10 * time.Second
)

// refusals turns some of the refused calls into events. The local log has more of them.
type refusals struct {
	sources, all loglimit.Limiter
	next         chan *storev1.Envelope
}

func newRefusals() *refusals {
	return &refusals{
		sources: loglimit.Limiter{Every: refusalEvery}, all: loglimit.Limiter{Every: anyRefusalEvery},
		next: make(chan *storev1.Envelope, 1),
	}
}

// note records a refusal if the limits allow it. It does not wait.
func (r *refusals) note(who identity.Identity, what, source string) {
	now := time.Now()
	if !r.sources.Allow(source, now) {
		return
	}
	if !r.all.Allow("", now) {
		r.sources.Forget(source) // a later one is recorded
		return
	}
	caller := ""
	if !who.IsZero() {
		caller = who.URI()
	}
	select {
	case r.next <- &storev1.Envelope{Caller: caller, Command: fsm.Command(&storev1.NoteAccess{
		Kind: fsm.EventAccessRefused, Address: source, Subject: what,
	})}:
	default:
	}
}

// recordRefusals writes the events until ctx ends. Without a leader, they are only in the
// local log.
func (m *Member) recordRefusals(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case e := <-m.refusals.next:
			limited, cancel := context.WithTimeout(ctx, announceWithin)
			if _, err := m.leader.Propose(limited, e.GetCaller(), "", e.GetCommand()); err != nil {
				m.log.Debug("a refusal was not recorded as an event", "error", err)
			}
			cancel()
		}
	}
}
