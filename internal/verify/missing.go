package verify

import (
	"context"
	"fmt"
	"slices"

	"roster/internal/slice"
	"roster/internal/verify/mark"
	"roster/internal/verify/plan"
	"roster/internal/verify/session"
	v1 "roster/proto/roster/v1"
)

// sight has the messages of this verifier that one endpoint shows.
type sight struct {
	reader *path
	marks  map[mark.Mark]bool
}

// judgeMissing is for messages that the finder does not show. Its own node may be the one that has
// lost the store. So all nodes are asked, and the one that shows most is taken as right.
func (t *trial) judgeMissing(ctx context.Context) {
	if sights := t.survey(ctx); len(sights) > 0 {
		t.followBest(sights)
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

// followBest moves the finder to the endpoint that shows most. A message that only others show has not arrived.
func (t *trial) followBest(sights []*sight) {
	best := slices.MaxFunc(sights, func(a, b *sight) int { return len(a.marks) - len(b.marks) })
	t.finder.moveTo(best.reader)
	for _, s := range sights {
		if hasMore(s.marks, best.marks) {
			t.apart = append(t.apart, s.reader)
		}
	}
	for _, l := range t.arrived {
		if !best.marks[l.mark] {
			t.underway[l.mark] = l
		}
	}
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
