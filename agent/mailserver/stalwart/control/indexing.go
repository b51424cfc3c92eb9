package control

import (
	"context"
	"time"

	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/diagnosis"
	"roster/internal/mail/background"
	"roster/proto/pause"
)

// A process of 1.x indexes for all its life, or never. Its role decides that at the start. So the serving
// process starts without that task, and an extra process does the work. In 0.16, the task follows a reload.
const (
	indexing     = background.Indexing
	indexingTask = "searchIndexing"
	// leftVariable is set for a serving process that has started without indexingTask.
	leftVariable = "ROSTER_LEAVES_INDEXING"
)

// WarnIndexes means that a process indexes, although the topology gives that service only to other nodes.
const WarnIndexes = "STALWART_INDEXES"

func leavesIndexing(p local.Process) bool { return p.Environment(leftVariable) != "" }

// mayLeaveIndexing reports whether a new serving process leaves indexing to an extra one. Without a
// coordinator, that one would look for new mail only every five minutes.
func (ctl *Control) mayLeaveIndexing(ctx context.Context, a api, series local.Series) (bool, error) {
	if series == local.V016 || !ctl.Serves(indexing) {
		return false, nil
	}
	return a.HasCoordinator(ctx)
}

// whyIndexes explains WarnIndexes.
func (ctl *Control) whyIndexes(ctx context.Context, a api) error {
	const cause = "this Stalwart indexes too, whatever the topology says, since its process started with that task"
	if ctl.IsForeign() {
		return diagnosis.Errorf(cause + "; fix: remove the service indexing from the topology and from this agent's config, and let all nodes index")
	}
	if has, err := a.HasCoordinator(ctx); !has && err == nil {
		return diagnosis.Errorf(cause + "; fix: give Stalwart a coordinator in x:Coordinator, and run `roster maintenance run`")
	}
	return diagnosis.Errorf(cause + "; fix: replace it with `roster maintenance run`")
}

// indexQueue returns the number of waiting changes for each partition of the search index of 1.x.
func (a api) indexQueue(ctx context.Context) (map[string]uint32, error) {
	partitions, err := a.List(ctx, registry.IndexQueue)
	waiting := make(map[string]uint32)
	for _, p := range partitions {
		// Stalwart stops counting at 10,000 in all, and then gives the further partitions 0.
		waiting[p.Text("id")] = max(1, uint32(p.Number("queuedUpdates")+p.Number("queuedDeletions")))
	}
	return waiting, err
}

// finishIndexingWithin is how long the stop of an indexer waits for a pause in its work.
const finishIndexingWithin = 10 * time.Second

// awaitIndexing waits, for a limited time, until nothing waits for indexing. A process that ends keeps the
// locks of the partitions that it works on, and no other process takes those for ten minutes.
func (ctl *Control) awaitIndexing(ctx context.Context) error {
	within, cancel := context.WithTimeout(ctx, finishIndexingWithin)
	defer cancel()
	for p := ctl.Current(ctx); p.Alive(); {
		if waiting, err := ctl.api(p).indexQueue(within); err != nil || len(waiting) == 0 || !pause.For(within, 100*time.Millisecond) {
			break
		}
	}
	return ctx.Err()
}

// stalls has, for each partition with waiting changes, since when their number has not fallen.
type stalls map[string]stall

type stall struct {
	waiting uint32
	since   time.Time
}

// after returns the stalls after another look at the queue.
func (s stalls) after(queue map[string]uint32, now time.Time) stalls {
	next := make(stalls)
	for partition, waiting := range queue {
		since := now
		if last, has := s[partition]; has && waiting >= last.waiting {
			since = last.since
		}
		next[partition] = stall{waiting, since}
	}
	return next
}

// before counts the partitions that have made no progress since a time.
func (s stalls) before(t time.Time) (n uint32) {
	for _, one := range s {
		if one.since.Before(t) {
			n++
		}
	}
	return n
}
