package queue

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"roster/internal/diagnosis"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

const (
	// together is how many messages are checked or handed over at the same time.
	together = 4
	// workFor is how long one push works before the queue is listed and reported again.
	workFor = 5 * time.Second
	// namedWithin is the longest wait for the members to store which messages stay. With schema 2
	// they never do.
	namedWithin = 10 * time.Second
	// pickupWithin is how long a message from sendmail may wait before it counts as stuck.
	pickupWithin = 15 * time.Second
	// mostIDs is the number of queue ids that are named for one cause.
	mostIDs = 5
)

// moverCarrier hands the messages over one by one. It proves the way, checks all
// messages, and reports those that stay, before the first one moves.
type moverCarrier struct {
	mover Mover
	began time.Time

	// sender is nil until the way to target is proved. failedAt is when that first failed.
	sender   Way
	target   *v1.QueueHandover
	proved   bool
	failedAt time.Time
	// namedAt is when the last message was found that stays.
	namedAt time.Time
	// unconfirmed has the messages that another node may have, by id.
	unconfirmed map[string]*Stay

	mu sync.Mutex
	// checked has the messages that were checked. The value is nil for one that can move.
	checked map[identity]*Stay
	// noRelay ends the move. A target may ban a client that it refuses again and again.
	noRelay error
	// unanswered means that the target's entry has missed an answer, so the way must be proved again.
	unanswered bool
}

// identity tells messages apart. A daemon may use an id again.
type identity struct {
	id      string
	arrival int64
}

func (e entry) identity() identity { return identity{e.id, e.arrival} }

func (c *moverCarrier) close() {
	if c.sender != nil {
		c.sender.Close()
		c.sender = nil
	}
}

func (c *moverCarrier) push(ctx context.Context, m *move, t turn) error {
	if err := checkConsent(t.order); err != nil {
		return err
	}
	if err := c.connect(ctx, t); err != nil {
		m.answer = diagnosis.Of(err)
		if !c.proved && !c.failedAt.IsZero() && time.Since(c.failedAt) > proveWithin {
			return err
		}
		return nil
	}
	m.progress.Compared = isCompared(t.order)
	var err error
	if c.unconfirmed, err = c.sender.Settle(ctx); err != nil {
		m.answer = diagnosis.Of(err)
		return nil
	}
	waiting := slice.Filter(t.listing.entries, func(e entry) bool { return !e.held || !t.order.GetKeepHeld() })
	if c.checkAll(ctx, m, t, waiting) {
		c.handAll(ctx, m, t, slice.Filter(waiting, func(e entry) bool { return c.isChecked(e) && c.stay(e) == nil }))
	}
	m.progress.RelayRefused = c.noRelay != nil
	return c.noRelay
}

func (c *moverCarrier) isChecked(e entry) bool {
	_, is := c.checked[e.identity()]
	return is
}

// stay returns why a message stays, or nil.
func (c *moverCarrier) stay(e entry) *Stay {
	return cmp.Or(c.unconfirmed[e.id], e.stuck(time.Now()), c.checked[e.identity()])
}

// checkAll checks the new messages. It reports whether all are checked, and the members have
// stored which of them stay.
func (c *moverCarrier) checkAll(ctx context.Context, m *move, t turn, waiting []entry) bool {
	unchecked := slice.Filter(waiting, func(e entry) bool { return !c.isChecked(e) && !e.submitted && c.stay(e) == nil })
	complete := c.each(ctx, m, t, unchecked, func(e entry) error { return c.sender.Check(ctx, e.id, e.held) })
	// A message from sendmail has no envelope to check yet. Later ones do not delay the move.
	undecided := func(e entry) bool { return e.submitted && c.stay(e) == nil && e.arrival <= c.began.Unix() }
	if complete = complete && !slices.ContainsFunc(waiting, undecided); !complete {
		decided := slice.Filter(waiting, func(e entry) bool { return c.isChecked(e) || c.stay(e) != nil })
		m.answer = cmp.Or(m.answer, diagnosis.Sprintf("checked %d of %d", len(decided), len(waiting)))
	}
	stays := countStays(waiting, c.stay)
	if staying(stays) > staying(m.progress.GetStays()) {
		c.namedAt = time.Now()
	}
	m.progress.Stays = stays
	return complete && (staying(t.order.GetProgress().GetStays()) >= staying(stays) || time.Since(c.namedAt) > namedWithin)
}

// handAll hands over those of the messages that the daemon is not delivering.
func (c *moverCarrier) handAll(ctx context.Context, m *move, t turn, movable []entry) {
	ready := slice.Filter(movable, func(e entry) bool { return !e.delivering })
	if len(ready) == 0 && len(movable) > 0 {
		m.answer = cmp.Or(m.answer, diagnosis.Plain("the daemon is still trying to deliver the messages that are left"))
	}
	c.each(ctx, m, t, ready, func(e entry) error { return c.sender.Hand(ctx, e.id) })
}

func (c *moverCarrier) relays() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.noRelay == nil
}

// each checks or hands over messages, and notes the results. It reports whether it began with all
// of them.
func (c *moverCarrier) each(ctx context.Context, m *move, t turn, entries []entry, do func(entry) error) bool {
	var workers errgroup.Group
	workers.SetLimit(together)
	defer func() { _ = workers.Wait() }() // they return no errors
	end := time.Now().Add(max(workFor, 3*t.listTook))
	for _, e := range entries {
		if ctx.Err() != nil || time.Now().After(end) || !t.continues() || !c.relays() {
			return false
		}
		workers.Go(func() error {
			err := do(e)
			c.mu.Lock()
			defer c.mu.Unlock()
			c.unanswered = c.unanswered || errors.Is(err, ErrNoAnswer)
			var stay *Stay
			switch {
			case err == nil || errors.As(err, &stay):
				c.checked[e.identity()] = stay
				m.pace.advance()
			case errors.Is(err, ErrNoRelay):
				c.noRelay = err
			case !errors.Is(err, ErrBusy):
				m.answer = diagnosis.Of(err).Line(mostText)
			}
			return nil
		})
	}
	return true
}

// stuck returns why a message stays whatever its envelope says, or nil.
func (e entry) stuck(now time.Time) *Stay {
	switch {
	case e.expired:
		return &Stay{Cause: Option, Detail: "it was expired with postsuper"}
	case e.submitted && now.Sub(time.Unix(e.arrival, 0)) > pickupWithin:
		return &Stay{Cause: Pickup}
	}
	return nil
}

// mostSettings is how many differences between two hosts are named for one cause.
const mostSettings = 4

// countStays counts the messages that stay, by cause and by whether a flag would move them. It counts
// unconfirmed ones by the node that may have them. The result does not depend on their order.
func countStays(entries []entry, stay func(entry) *Stay) []*v1.QueueStay {
	byCause, details := make(map[string]*v1.QueueStay), make(map[string][]string)
	for _, e := range slices.SortedFunc(slices.Values(entries), func(a, b entry) int { return cmp.Compare(a.id, b.id) }) {
		s := stay(e)
		if s == nil {
			continue
		}
		key := s.Cause
		if s.Cause == Unconfirmed {
			key += " " + s.Detail
		} else if s.Allowable {
			key += " allowable"
		}
		if byCause[key] == nil {
			byCause[key] = &v1.QueueStay{Cause: s.Cause, Detail: diagnosis.OneLine(s.Detail, mostText), Allowable: s.Allowable}
		}
		count := byCause[key]
		namesASetting := s.Cause == TLS || s.Cause == Transport
		if namesASetting && len(details[key]) < mostSettings && !slices.Contains(details[key], s.Detail) {
			details[key] = append(details[key], s.Detail)
			count.Detail = diagnosis.OneLine(strings.Join(details[key], " or "), mostText)
		}
		if count.Messages++; len(count.GetIds()) < mostIDs {
			count.Ids = append(count.Ids, e.id)
		}
	}
	return slice.Map(slices.Sorted(maps.Keys(byCause)), func(key string) *v1.QueueStay { return byCause[key] })
}

func staying(stays []*v1.QueueStay) (n uint32) {
	for _, s := range stays {
		n += s.GetMessages()
	}
	return n
}
