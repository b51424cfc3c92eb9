package verify

import (
	"context"
	"fmt"
	"slices"
	"time"

	"roster/internal/slice"
	"roster/internal/verify/mark"
	"roster/internal/verify/plan"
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
			began, err := t.paced(ctx, func() error { return p.Send(ctx, m) })
			if err != nil {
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
		began, err := t.paced(ctx, func() error { return p.Offer(ctx) })
		if err == nil {
			err = errNoReader
		}
		p.end(ctx, began, err)
	})
}

// paced makes an SMTP session when its turn has come. A server may enforce its rate limit by closing
// connections at once, and other programs on this host count too. So such a session is tried twice more.
func (t *trial) paced(ctx context.Context, send func() error) (time.Time, error) {
	for tries := 1; ; tries++ {
		t.pace.wait(ctx)
		began := time.Now()
		err := send()
		why := session.Explain(err)
		closedAtOnce := why.Cause == session.Closed && why.Step < v1.VerifyStep_VERIFY_STEP_LOGIN
		if !closedAtOnce || tries == 3 || !pause.For(ctx, t.pace.window) {
			return began, err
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
				t.sample = &l.mark
				delete(t.underway, l.mark)
			}
		}
		return err
	})
}

// sight has the messages of this verifier that one endpoint shows.
type sight struct {
	reader *path
	marks  map[mark.Mark]bool
}

// judgeMissing is for messages that the finder does not show. Its own node may be the one that has
// lost the store. So all nodes are asked, and the one that shows most is taken as right.
func (t *trial) judgeMissing(ctx context.Context) {
	sights := t.survey(ctx)
	if len(sights) > 0 {
		best := slices.MaxFunc(sights, func(a, b *sight) int { return len(a.marks) - len(b.marks) })
		t.finder.moveTo(best.reader)
		for _, s := range sights {
			if hasMore(s.marks, best.marks) {
				t.apart = append(t.apart, s.reader)
			}
		}
	}
	var err error
	switch {
	case !t.look(ctx):
		err = errNoReader
	case t.finder.rest[0].Service == plan.POP3:
		err = mayBeSpam(stepArrive)
	default:
		answer := fmt.Sprintf("the server accepted the message, but after %s it is not in the mailbox", t.config.Wait)
		err = &session.Error{Step: stepArrive, Answer: answer}
	}
	for _, l := range t.underway {
		l.sender.end(ctx, l.began, err)
	}
	clear(t.underway)
}

// survey lists the mailbox once at each node that has the finder's service.
func (t *trial) survey(ctx context.Context) []*sight {
	if len(t.finder.rest) == 0 {
		return nil
	}
	t.finder.close()
	service, atOnce := t.finder.rest[0].Service, 1
	if service == plan.IMAP {
		atOnce = imapAtOnce
	}
	sights := slice.Map(oneForEachHost(ofService(t.finder.rest, service)), func(p *path) *sight {
		return &sight{reader: p, marks: make(map[mark.Mark]bool)}
	})
	each(sights, atOnce, func(s *sight) {
		there := finder{rest: []*path{s.reader}}
		defer there.close()
		there.do(ctx, func(mailbox session.Mailbox) error {
			items, err := mailbox.List(session.Everywhere)
			for _, item := range items {
				if item.Mark.Author == t.author {
					s.marks[item.Mark] = true
				}
			}
			return err
		})
	})
	return slice.Filter(sights, func(s *sight) bool { return s.reader.err == nil })
}

func mayBeSpam(step v1.VerifyStep) error {
	const answer = "the message is not in the inbox, and POP3 cannot look into a spam folder"
	return &session.Error{Step: step, Obstacle: v1.VerifyObstacle_VERIFY_OBSTACLE_UNSUPPORTED, Answer: answer}
}
