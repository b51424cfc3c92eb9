// Package queue looks after the queue that a daemon has on this host's disk. It says what waits
// there, asks the daemon to deliver it during a drain, and moves it to another node when an
// operator orders that. It runs only commands from the agent's config, and Postfix's own tools. It
// must not know members, or how a daemon is started. Begin reading at Keeper.Run. All methods are
// safe for concurrent use.
package queue

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/daemon/command"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

const (
	// roundEvery is the pause between two rounds of work.
	roundEvery = time.Second
	// listEvery and listDrainEvery are the shortest pauses between two listings. A listing takes at
	// most one part in listShare of the time.
	listEvery      = 15 * time.Second
	listDrainEvery = 3 * time.Second
	listShare      = 10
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
	// Postfix is the config folder if the daemon is a Postfix. Its queue then moves without Move.
	Postfix string
	// Report gets each summary and each progress of a move. Both may be nil.
	Report func(*v1.QueueSummary, *v1.QueueMoveProgress)
	Logger *slog.Logger
}

// State is what the daemon's worker knows.
type State struct {
	Running bool
	// Queued is the number of messages. Nil means unknown.
	Queued *uint32
	// Drains means that a drain waits for the queue.
	Drains bool
	// Open means that the daemon takes new mail. Serves means that it is meant to continue.
	Open, Serves bool
	// Frozen says why the agent must change nothing, or is empty.
	Frozen string
}

// Keeper looks after one queue.
type Keeper struct {
	c       Config
	carrier carrier // nil if the queue cannot move

	mu    sync.Mutex
	state State
	order *v1.QueueMove
	// changing is true while the daemon's settings may be those of a move.
	changing bool

	// Only Run uses the other fields.
	summary             *v1.QueueSummary
	listedAt, flushedAt time.Time
	listTook            time.Duration
	flushError          string
	move                *move
}

// New returns a keeper. It starts nothing.
func New(c Config) *Keeper {
	k := &Keeper{c: c}
	if len(c.Move) > 0 {
		k.carrier = commandCarrier{c.Runner, c.Move}
	} else if c.Postfix != "" {
		k.carrier = &postfix{runner: c.Runner, folder: c.Postfix}
	}
	k.changing = k.carrier != nil && k.carrier.begun()
	return k
}

// Moves reports whether the queue can move to another node.
func (k *Keeper) Moves() bool { return k.carrier != nil }

// Changing reports whether the daemon's config files may have the settings of a move.
func (k *Keeper) Changing() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.changing
}

func (k *Keeper) setChanging(is bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.changing = is
}

// Observe tells the keeper the state of the daemon.
func (k *Keeper) Observe(s State) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.state = s
}

// Follow tells the keeper which move must run. Nil ends a move.
func (k *Keeper) Follow(order *v1.QueueMove) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.order = order
}

// Run works until ctx ends. It first takes back the settings of a move that an earlier agent
// process has left, and takes back its own before it returns.
func (k *Keeper) Run(ctx context.Context) {
	defer k.restore(ctx)
	for k.restore(ctx); pause.For(ctx, roundEvery); {
		k.mu.Lock()
		s, order := k.state, k.order
		k.mu.Unlock()
		if !k.followOrder(ctx, s, order) {
			k.flush(ctx, s)
			k.summarize(ctx, s)
		}
		if ctx.Err() == nil {
			k.c.Report(k.summary, k.move.reported())
		}
	}
}

// flush asks the daemon to deliver its queue, at the start of a drain and then from time to time.
func (k *Keeper) flush(ctx context.Context, s State) {
	if !s.Drains || !s.Running || s.Frozen != "" || len(k.c.Flush) == 0 || isZero(s.Queued) {
		k.flushedAt, k.flushError = time.Time{}, ""
		return
	}
	every := flushEvery
	if s.Queued != nil {
		every = min(flushEvery+time.Duration(*s.Queued)*flushEach, flushAtLeast)
	}
	if !k.flushedAt.IsZero() && time.Since(k.flushedAt) < every {
		return
	}
	k.flushedAt, k.flushError = time.Now(), ""
	if _, err := k.c.Runner.Output(ctx, k.c.Flush); err != nil {
		k.flushError = fmt.Sprintf("%v; fix: correct the command `flush_queue` of daemon %s", err, k.c.Runner.Spec.Name)
		k.flushedAt = time.Now().Add(listDrainEvery - every) // the daemon may still be starting
	}
}

// summarize updates k.summary if that is due.
func (k *Keeper) summarize(ctx context.Context, s State) {
	every := listEvery
	if s.Drains {
		every = listDrainEvery
	}
	switch {
	case isZero(s.Queued) || s.Queued == nil && !s.Running:
		k.summary, k.listedAt = nil, time.Time{}
		return
	case len(k.c.List) == 0:
		k.summary = &v1.QueueSummary{}
	case !k.listedAt.IsZero() && time.Since(k.listedAt) < max(every, listShare*k.listTook):
		return
	default:
		if l, err := k.list(ctx); err == nil && !s.Drains && l.count(isDeferred)+l.count(isHeld) == 0 {
			k.summary = &v1.QueueSummary{} // mail that only passes through is not worth an entry of the log
		}
	}
	if k.summary.FlushError = k.flushError; proto.Size(k.summary) == 0 {
		k.summary = nil
	}
}

// list lists the queue, and updates k.summary.
func (k *Keeper) list(ctx context.Context) (listing, error) {
	began := time.Now()
	l, err := list(ctx, k.c.Runner, k.c.List)
	k.listedAt, k.listTook, k.summary = time.Now(), time.Since(began), l.summary()
	if err != nil {
		err = fmt.Errorf("%w; fix: correct the command `list_queue` of daemon %s", err, k.c.Runner.Spec.Name)
		k.summary = &v1.QueueSummary{ListError: err.Error()}
	}
	return l, err
}

func isZero(n *uint32) bool { return n != nil && *n == 0 }
