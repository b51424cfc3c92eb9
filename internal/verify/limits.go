package verify

import (
	"context"
	"sync"
	"time"

	"roster/internal/verify/session"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// These limits leave room for a second verifier with the same account, at the daemons' defaults.
const (
	// imapAtOnce does not count the session that finds messages. Dovecot allows 10 for a user and address.
	imapAtOnce = 4
	// connectionsAtOnce is for SMTP, and for connections without a login.
	connectionsAtOnce = 16
	accountsAtOnce    = 4
)

// mostUnanswered ends work that goes from host to host, if so many of them do not answer.
const mostUnanswered = 3

// Stalwart allows an address 5 SMTP connections in a second, for all nodes together.
const (
	smtpConnections = 5
	smtpWindow      = 1200 * time.Millisecond
)

// pace allows smtpConnections in any window of time.
type pace struct {
	window time.Duration

	mu    sync.Mutex
	turns [smtpConnections]time.Time
	next  int
}

func (p *pace) wait(ctx context.Context) {
	p.mu.Lock()
	rest := max(0, time.Until(p.turns[p.next].Add(p.window)))
	p.turns[p.next] = time.Now().Add(rest)
	p.next = (p.next + 1) % len(p.turns)
	p.mu.Unlock()
	pause.For(ctx, rest)
}

// poll calls done until it returns true, or the time is over.
func poll(ctx context.Context, limit time.Duration, done func() bool) {
	began := time.Now()
	for !done() && time.Since(began) < limit {
		rest := min(50*time.Millisecond+time.Since(began)/4, 2*time.Second)
		if !pause.For(ctx, rest) {
			return
		}
	}
}

// whenAdmitted opens a session. If the account has too many, it tries twice more.
func whenAdmitted[S any](ctx context.Context, open func(context.Context) (S, error)) (S, error) {
	for tries := 1; ; tries++ {
		opened, err := open(ctx)
		limited := session.Explain(err).Obstacle == v1.VerifyObstacle_VERIFY_OBSTACLE_CALLER_REFUSED
		if !limited || tries == 3 || !pause.For(ctx, time.Second) {
			return opened, err
		}
	}
}

// each calls do for all items, for some of them at once.
func each[T any](items []T, atOnce int, do func(T)) {
	var running sync.WaitGroup
	places := make(chan struct{}, atOnce)
	for _, item := range items {
		places <- struct{}{}
		running.Go(func() {
			do(item)
			<-places
		})
	}
	running.Wait()
}
