// Package queue looks after the queue that a daemon has on this host's disk. It says what waits
// there, asks the daemon to deliver it during a drain, retries new mail for the site's mailboxes, and decides when
// messages move to or from another node. A Mover or a command moves them. It must not know members, or how a
// daemon is started. Begin reading at Keeper.Run. All methods are safe for concurrent use.
package queue

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/daemon/command"
	"roster/agent/host/tick"
	"roster/internal/diagnosis"
	"roster/internal/slice"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// roundEvery is the pause between two rounds of work.
	roundEvery = time.Second
	// listEvery and listDrainEvery are the usual pauses between two listings; see listIsDue. A listing
	// takes at most one part in listShare of the time.
	listEvery      = 15 * time.Second
	listDrainEvery = 3 * time.Second
	listShare      = 10
	earlyListings  = 20
	// passesWithin is the age from which a message that is being delivered counts as waiting.
	passesWithin = 5 * time.Second
	// The pause between two flushes is flushEvery, and flushEach for each message, up to
	// flushAtLeast. Each flush tries every deferred message, and remote servers limit attempts.
	flushEvery   = 30 * time.Second
	flushEach    = 100 * time.Millisecond
	flushAtLeast = 5 * time.Minute
)

// Config describes the queue of one daemon.
type Config struct {
	Runner command.Runner
	// Flush, List and Move are the commands of the agent's config. Each may be empty.
	Flush, List, Move []string
	// MayFlush returns why Flush must not run now, or nil. It may be nil.
	MayFlush func(context.Context) error
	// Retrier may be nil.
	Retrier Retrier
	// ChangedConfig returns a config file that the daemon has not loaded yet, or "". It may be nil.
	ChangedConfig func() string
	// Stream runs List. Default: Runner.Stream.
	Stream stream
	// Mover moves the queue if Move is empty. It and Leftover may be nil.
	Mover    Mover
	Leftover Leftover
	// Report gets each summary and each progress of a move. Both may be nil.
	Report func(*v1.QueueSummary, *v1.QueueMoveProgress)
	// Sampler may be nil. ReportFlow gets each verdict on whether mail leaves.
	Sampler    Sampler
	ReportFlow func(*v1.MailFlow)
	// ReportEntry gets the state of the entry for other nodes' messages, if the daemon has one.
	ReportEntry func(*v1.QueueHandover)
	Ticks       *tick.Clock
	Logger      *slog.Logger
}

// State is what the daemon's worker knows.
type State struct {
	Running bool
	// Queued is the number of messages. Nil means unknown.
	Queued *uint32
	// Drains means that a drain waits for the queue.
	Drains bool
	// Kept means that the daemon may stop with its mail, so no delivery should begin.
	Kept bool
	// Open means that the daemon takes new mail. Serves means that it is meant to continue.
	Open, Serves bool
	// Frozen says why the agent must change nothing, or is empty.
	Frozen string
	// MayAct means that the agent neither only observes the daemon, nor is frozen.
	MayAct bool
}

// counts reports whether the worker's count is still that of a summary.
func (s State) counts(summary *v1.QueueSummary) bool {
	return s.Queued != nil && *s.Queued == summary.GetMessages()
}

// Keeper looks after one queue.
type Keeper struct {
	c Config
	// changing is true while the daemon's settings may still have what an interrupted move has left there.
	changing atomic.Bool

	mu    sync.Mutex
	state State
	heard heard

	// Only Run uses the other fields.
	summary             *v1.QueueSummary
	listedAt, flushedAt time.Time
	listTook            time.Duration
	// listedAs is State.Queued at the last listing. From earlyAt, all early listings are available again.
	listedAs   *uint32
	earlyAt    time.Time
	flushError diagnosis.Text
	growth     growth
	flow       flow
	move       *move
	retries    retrySchedule
	// retryWarnedAt is when the log last got the error of a retry.
	retryWarnedAt time.Time
	// unconfirmed has the messages that another node may have, by id. settledAt is when they were found.
	unconfirmed map[string]*Stay
	settledAt   time.Time
}

// heard is what a member with a leader has last said about the daemon's queue.
type heard struct {
	time    time.Time
	order   *v1.QueueMove
	target  *v1.QueueHandover
	sources []*v1.QueueSource
	failing []*v1.FailingDomain
}

// New returns a keeper. It starts nothing.
func New(c Config) *Keeper {
	if c.Stream == nil {
		c.Stream = c.Runner.Stream
	}
	if c.ReportFlow == nil {
		c.ReportFlow = func(*v1.MailFlow) {}
	}
	if c.ChangedConfig == nil {
		c.ChangedConfig = func() string { return "" }
	}
	if c.MayFlush == nil {
		c.MayFlush = func(context.Context) error { return nil }
	}
	k := &Keeper{c: c}
	k.changing.Store(c.Leftover != nil && c.Leftover.Exists())
	return k
}

// Moves reports whether the queue can move to another node.
func (k *Keeper) Moves() bool { return len(k.c.Move) > 0 || k.c.Mover != nil }

// Changing reports whether the daemon's config files may have the settings of a move.
func (k *Keeper) Changing() bool { return k.changing.Load() }

// Delivers lists the queue, and reports whether a delivery may be in progress or about to begin.
// Without a command for that, it returns false.
func (k *Keeper) Delivers(ctx context.Context) bool {
	if len(k.c.List) == 0 {
		return false
	}
	l, err := list(ctx, k.c.Stream, k.c.List)
	return err != nil || l.count(isActive) > 0
}

// Observe tells the keeper the state of the daemon.
func (k *Keeper) Observe(s State) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.state = s
}

// Hear tells the keeper which queues must move from and to its daemon, and which domains fail.
func (k *Keeper) Hear(ack *v1.HeartbeatAck) {
	if !ack.GetHasLeader() { // such a member may have an old state
		return
	}
	name := k.c.Runner.Spec.Name
	h := heard{time: time.Now(), sources: slice.Filter(ack.GetQueueSources(), func(s *v1.QueueSource) bool { return s.GetToDaemon() == name })}
	h.failing = slice.Filter(ack.GetFailingDomains(), func(d *v1.FailingDomain) bool { return d.GetDaemon() == name })
	if ack.GetQueueMove().GetDaemon() == name {
		h.order, h.target = ack.GetQueueMove(), ack.GetQueueTarget()
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.heard = h
}

func (k *Keeper) stateNow() State {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.state
}

func (k *Keeper) heardNow() heard {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.heard
}

// Run works until ctx ends.
func (k *Keeper) Run(ctx context.Context) {
	var entry sync.WaitGroup
	defer entry.Wait()
	if k.c.Mover != nil {
		entry.Go(func() { k.keepEntry(ctx) })
	}
	defer k.dropMove()
	defer k.forgetFlow()
	for k.settle(ctx); pause.For(ctx, roundEvery); {
		s := k.stateNow()
		k.removeLeftover(ctx)
		moves := k.followOrder(ctx, s, k.heardNow().order)
		if !moves {
			if k.listedAt.IsZero() || time.Since(k.settledAt) >= listEvery {
				k.settle(ctx)
			}
			k.flush(ctx, s)
			k.summarize(ctx, s)
		}
		k.judgeFlow(ctx, s, moves)
		if ctx.Err() == nil {
			k.c.Report(k.summary, k.move.reported())
		}
	}
}

func (k *Keeper) removeLeftover(ctx context.Context) {
	if !k.Changing() {
		return
	}
	if err := k.c.Leftover.Remove(ctx); err != nil {
		k.c.Logger.Error("cannot take back the settings of a queue's move; retrying", "error", err)
	}
	k.changing.Store(k.c.Leftover.Exists())
}

// settle finishes the handovers that a push or an earlier agent process has left.
func (k *Keeper) settle(ctx context.Context) {
	if k.c.Mover == nil {
		return
	}
	unconfirmed, err := k.c.Mover.Settle(ctx)
	if k.settledAt = time.Now(); err != nil {
		k.c.Logger.Error("cannot finish the handover of a message; retrying", "error", err)
		return
	}
	k.unconfirmed = unconfirmed
}

// flush asks the daemon to deliver its queue, at the start of a drain and then from time to time.
func (k *Keeper) flush(ctx context.Context, s State) {
	if !s.Drains || s.Kept || !s.Running || s.Frozen != "" || len(k.c.Flush) == 0 || isZero(s.Queued) {
		k.flushedAt, k.flushError = time.Time{}, diagnosis.Text{}
		return
	}
	every := flushEvery
	if s.Queued != nil {
		every = min(flushEvery+time.Duration(*s.Queued)*flushEach, flushAtLeast)
	}
	if !k.flushedAt.IsZero() && time.Since(k.flushedAt) < every {
		return
	}
	k.flushedAt, k.flushError = time.Now(), diagnosis.Text{}
	if err := k.runFlush(ctx); err != nil {
		k.flushError = diagnosis.Of(err)
		k.flushedAt = time.Now().Add(listDrainEvery - every) // the daemon may still be starting
	}
}

func (k *Keeper) runFlush(ctx context.Context) error {
	if err := k.c.MayFlush(ctx); err != nil {
		return err
	}
	if _, err := k.c.Runner.Output(ctx, k.c.Flush); err != nil {
		return diagnosis.Errorf("%v; fix: correct the command `flush_queue` of daemon %s", err, k.c.Runner.Spec.Name)
	}
	return nil
}

// summarize updates k.summary if that is due.
func (k *Keeper) summarize(ctx context.Context, s State) {
	switch now := time.Now(); {
	case isZero(s.Queued) || s.Queued == nil && !s.Running:
		k.summary, k.listedAs, k.growth = nil, nil, growth{}
		return
	case len(k.c.List) == 0:
		k.summary = &v1.QueueSummary{}
	case !k.listIsDue(s, now):
		return
	default:
		k.relist(ctx, s, now)
	}
	k.summary.FlushError, k.summary.FlushDiagnosis = k.flushError.Stored()
	if proto.Size(k.summary) == 0 {
		k.summary = nil
	}
}

// relist lists the queue, and keeps a summary of the messages that wait.
func (k *Keeper) relist(ctx context.Context, s State, now time.Time) {
	before := k.summary
	l, err := k.list(ctx)
	if err == nil {
		k.retry(ctx, k.stateNow(), l) // a freeze may have begun during the listing
	}
	if err == nil && len(l.entries) == 0 && s.counts(before) {
		// Without a summary, members would show the worker's old count for a minute.
		k.summary, k.listedAs = proto.CloneOf(before), s.Queued
		return
	}
	waits := func(e entry) bool { return !isActive(e) || now.Sub(time.Unix(e.arrival, 0)) > passesWithin }
	if err == nil && !s.Drains && l.count(waits) == 0 {
		k.summary = &v1.QueueSummary{} // mail that only passes through is not worth an entry of the log
	}
	if k.listedAs = s.Queued; l.count(isActive) > 0 {
		k.listedAs = nil // these messages change their state without a new count
	}
}

// listIsDue reports whether the queue must be listed now. A queue that has changed is listed at
// once. Each listing can become an entry of the log, so that happens only earlyListings times in a
// row, and once more for each listEvery without it.
func (k *Keeper) listIsDue(s State, now time.Time) bool {
	every, since := listEvery, now.Sub(k.listedAt)
	if s.Drains {
		every = listDrainEvery
	}
	changed := s.Queued != nil && (k.listedAs == nil || *k.listedAs != *s.Queued)
	owed := max(0, k.earlyAt.Sub(now))
	early := changed && owed <= (earlyListings-1)*listEvery
	if since < listShare*k.listTook || since < every && !early {
		return false
	}
	if changed {
		k.earlyAt = now.Add(min(owed+listEvery, earlyListings*listEvery))
	}
	return true
}

// list lists the queue, and updates k.summary.
func (k *Keeper) list(ctx context.Context) (listing, error) {
	began := time.Now()
	l, err := list(ctx, k.c.Stream, k.c.List)
	k.listedAt, k.listTook, k.summary = time.Now(), time.Since(began), l.summary()
	k.summary.Unconfirmed = countStays(l.entries, func(e entry) *Stay { return k.unconfirmed[e.id] })
	if err == nil {
		k.flow.listed(began, l)
	}
	if err == nil && !l.partial {
		// A deferred message is active during each retry.
		late := func(e entry) bool {
			return e.deferred || e.delivering && began.Sub(time.Unix(e.arrival, 0)) > riseEvery
		}
		k.growth = k.growth.after(began, l.count(late))
	}
	k.summary.Grows = k.growth.grows()
	if err != nil {
		err = diagnosis.Errorf("%w; fix: correct the command `list_queue` of daemon %s", err, k.c.Runner.Spec.Name)
		k.summary = &v1.QueueSummary{}
		k.summary.ListError, k.summary.ListDiagnosis = diagnosis.Of(err).Stored()
	}
	return l, err
}

func isZero(n *uint32) bool { return n != nil && *n == 0 }
