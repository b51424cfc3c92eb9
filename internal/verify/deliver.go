package verify

import (
	"context"
	"slices"
	"time"

	"roster/internal/verify/mark"
	"roster/internal/verify/session"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const stepArrive = v1.VerifyStep_VERIFY_STEP_ARRIVE

var errNoReader = needsEarlierStep(stepArrive, "the server takes mail for the account, but no IMAP, JMAP or POP3 session can look for it")

// letter is a message that a server has accepted.
type letter struct {
	mark   mark.Mark
	sender *path
	began  time.Time
}

// deliver hands a message to each sender, and looks for them meanwhile.
func (t *trial) deliver(ctx context.Context, senders []*path) {
	t.config.Progress("sending test messages")
	accepted := make(chan letter, len(senders))
	go func() {
		defer close(accepted)
		each(senders, connectionsAtOnce, func(p *path) {
			m := t.author.New(time.Now())
			began, err := t.paced(ctx, p, func() error { return p.Send(ctx, m) })
			// The server may have the message although the round ended before its answer.
			interrupted := ctx.Err() != nil && session.Explain(err).Step == v1.VerifyStep_VERIFY_STEP_SEND
			if err != nil && !interrupted {
				p.end(ctx, began, err)
				return
			}
			accepted <- letter{m, p, began}
		})
	}()
	for first := range accepted {
		t.underway[first.mark] = first
		for range len(accepted) {
			next := <-accepted
			t.underway[next.mark] = next
		}
		t.config.Progress("waiting for the test messages")
		poll(ctx, t.config.Wait, func() bool { return !t.look(ctx) || len(t.underway) == 0 || len(accepted) > 0 })
	}
	if len(t.underway) > 0 && ctx.Err() == nil {
		t.judgeMissing(ctx)
	}
}

// offer tries the senders without a message, since nothing could delete it.
func (t *trial) offer(ctx context.Context, senders []*path) {
	each(senders, connectionsAtOnce, func(p *path) {
		began, err := t.paced(ctx, p, func() error { return p.Offer(ctx) })
		if err == nil {
			err = errNoReader
		}
		p.end(ctx, began, err)
	})
}

// paced makes an SMTP session when its turn has come. A server may enforce its rate limit by closing
// connections at once, and other programs on this host count too. So such a session is tried twice more.
func (t *trial) paced(ctx context.Context, p *path, send func() error) (time.Time, error) {
	for tries := 1; ; tries++ {
		t.pace.wait(ctx)
		began := time.Now()
		err := send()
		p.wasClosed = p.wasClosed || closedAtOnce(err)
		if !closedAtOnce(err) || tries == 3 || !pause.For(ctx, t.pace.window) {
			return began, err
		}
	}
}

func closedAtOnce(err error) bool {
	why := session.Explain(err)
	return why.Cause == session.Closed && why.Step < v1.VerifyStep_VERIFY_STEP_LOGIN
}

// excuseLimited takes back the failures of SMTP ports that closed each connection in place of a greeting.
// A node that gets clients greets its agent, so it refuses only this host. But a balancer without nodes
// does the same. So a public address is excused only if a node has closed a connection too.
func excuseLimited(paths []*path) {
	if !slices.ContainsFunc(paths, func(p *path) bool { return p.Node != "" && p.wasClosed }) {
		return
	}
	for _, p := range paths {
		why := session.Explain(p.err)
		notGreeted := why.Cause == session.Closed && why.Step == v1.VerifyStep_VERIFY_STEP_GREETING
		if p.wasClosed && notGreeted {
			p.err = &session.Error{Step: why.Step, Obstacle: v1.VerifyObstacle_VERIFY_OBSTACLE_CALLER_REFUSED,
				Answer: "the server closes connections at once; fix: exempt this host from its rate limits and bans"}
		}
	}
}

// look passes the senders whose messages have arrived. It returns false if no endpoint shows the mailbox.
func (t *trial) look(ctx context.Context) bool {
	return t.finder.do(ctx, func(mailbox session.Mailbox) error {
		items, err := mailbox.List(session.Everywhere)
		for _, item := range items {
			if l, awaited := t.underway[item.Mark]; awaited {
				l.sender.end(ctx, l.began, nil)
				t.sample, t.arrived = &l.mark, append(t.arrived, l)
				delete(t.underway, l.mark)
			}
		}
		return err
	})
}
