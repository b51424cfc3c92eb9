package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/diagnosis"
	"roster/internal/mail/background"
	"roster/proto/english"
)

// taskTypes returns the types of the entries in Stalwart's queue of background tasks that belong to a service.
// Stalwart refuses a query for a type that it does not have.
func (a processAPI) taskTypes(service string) []string {
	both := []string{"StoreMaintenance", "AccountMaintenance", "TenantMaintenance", "DestroyAccount", "SpamFilterMaintenance"}
	switch {
	case service == indexing:
		return []string{"IndexDocument", "UnindexDocument", "IndexTrace"}
	case a.series == local.V016:
		return both
	}
	return append(both, "ShareRevokeCleanup", "BlobRecode")
}

// countWork returns the number of jobs of `indexing` or `housekeeping` that were due at a time. Zero means now.
func (a processAPI) countWork(ctx context.Context, service string, due time.Time) (sum uint32, err error) {
	if service != indexing || a.series == local.V016 {
		return a.countTasks(ctx, a.taskTypes(service), due)
	}
	queue, err := a.indexQueue(ctx)
	for _, waiting := range queue {
		sum += waiting
	}
	return sum, err
}

// countTasks returns the number of background tasks of some types that were due at a time. Zero
// means now, and no types means all. A task stays in the queue until it is done, and Stalwart does
// not say which process runs it.
func (a api) countTasks(ctx context.Context, types []string, due time.Time) (sum uint32, err error) {
	if due.IsZero() {
		due = time.Now()
	}
	count := func(filter object) (uint32, error) {
		filter["dueIsLessThanOrEqual"] = due.UTC().Format(time.RFC3339)
		return a.Count(ctx, registry.Task, filter)
	}
	if len(types) == 0 {
		return count(object{})
	}
	for _, one := range types {
		n, err := count(object{"@type": one})
		if err != nil {
			return 0, err
		}
		sum += n
	}
	return sum, nil
}

// CountTasks returns the number of tasks that wait for `indexing` or `housekeeping`, on all nodes.
func (ctl *Control) CountTasks(ctx context.Context, service string) (uint32, error) {
	if !slices.Contains(background.Queued(), service) {
		return 0, errors.ErrUnsupported
	}
	return ctl.processAPI(ctx, ctl.Current(ctx)).countWork(ctx, service, time.Time{})
}

const (
	// overdueAfter is how long a due task may wait without a warning.
	overdueAfter = 15 * time.Minute
	// overdueEvery is the pause between two counts of such tasks.
	overdueEvery = 20 * time.Second
)

// backlog is the last count of the tasks that had waited for overdueAfter. Two counts never overlap.
type backlog struct {
	overdue uint32
	// stalls is the last look at the queue of indexing of 1.x, which has no times.
	stalls stalls
	// at is when the count last worked, or else when it was first tried.
	at time.Time
}

var (
	errOverdue = diagnosis.Errorf("a background task of Stalwart has waited for over %s, so searches may miss mail; "+
		"fix: give indexing and housekeeping enough nodes; a task that a crash has cut runs again within an hour",
		english.Count(int(overdueAfter.Minutes()), "minute"))
	errUncounted = errors.New("it is unknown whether Stalwart's background tasks run")
)

// warning takes the result of a count. One that fails is not a warning at first, since the check reports a
// lost store.
func (b *backlog) warning(now time.Time, overdue uint32, err error) error {
	switch {
	case err == nil:
		b.overdue, b.at = overdue, now
	case b.at.IsZero():
		b.at = now
	case now.Sub(b.at) > overdueAfter:
		return fmt.Errorf("%w: %w", errUncounted, err)
	}
	if b.overdue > 0 {
		return errOverdue
	}
	return nil
}

// overdueTasks returns an error if a background task has waited for overdueAfter, or may have. A count of all
// tasks takes 1.x one round trip to the database for each type, so it runs beside the observations.
func (ctl *Control) overdueTasks(ctx context.Context, a processAPI) error {
	return ctl.overdue.latest(ctx, "", func(ctx context.Context) (time.Duration, error) {
		now := time.Now()
		n, err := ctl.backlog.countOverdue(ctx, a, now)
		return overdueEvery, ctl.backlog.warning(now, n, err)
	})
}

func (b *backlog) countOverdue(ctx context.Context, a processAPI, now time.Time) (uint32, error) {
	longAgo := now.Add(-overdueAfter)
	tasks, err := a.countTasks(ctx, nil, longAgo)
	if err != nil || a.series == local.V016 {
		return tasks, err
	}
	queue, err := a.indexQueue(ctx)
	if err == nil {
		b.stalls = b.stalls.after(queue, now)
	}
	return tasks + b.stalls.before(longAgo), err
}

// RunningTasks counts the background tasks that a process may still run, of those that it has lost.
func (ctl *Control) RunningTasks(ctx context.Context, p local.Process) (indexing, housekeeping uint32, err error) {
	a := ctl.processAPI(ctx, p)
	a.tasks.Lock()
	lost := a.tasks.lost
	a.tasks.Unlock()
	for name, into := range map[string]*uint32{background.Indexing: &indexing, background.Housekeeping: &housekeeping} {
		if since, isOff := lost[name]; isOff {
			n, unknown := a.countWork(ctx, name, since)
			*into, err = n, errors.Join(err, unknown)
		}
	}
	return indexing, housekeeping, err
}
