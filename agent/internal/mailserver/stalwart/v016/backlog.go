package v016

import (
	"context"
	"errors"
	"fmt"
	"time"

	"roster/agent/internal/mailserver/stalwart/local"
	"roster/internal/diagnosis"
	"roster/internal/mail/background"
	"roster/proto/english"
)

// countTasks returns the number of background tasks of some types that were due at a time. Zero
// means now, and no types means all. A task stays in the queue until it is done, and Stalwart does
// not say which process runs it.
func (a api) countTasks(ctx context.Context, types []string, due time.Time) (sum uint32, err error) {
	if due.IsZero() {
		due = time.Now()
	}
	count := func(filter object) (uint32, error) {
		var answer struct{ Total uint32 }
		filter["dueIsLessThanOrEqual"] = due.UTC().Format(time.RFC3339)
		err := a.objects(ctx, "x:Task/query", object{"filter": filter, "calculateTotal": true, "limit": 1}, &answer)
		return answer.Total, err
	}
	if all, err := count(object{}); err != nil || all == 0 || len(types) == 0 {
		return all, err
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
func (v *Series) CountTasks(ctx context.Context, service string) (uint32, error) {
	if len(tasks[service].queued) == 0 {
		return 0, errors.ErrUnsupported
	}
	return v.api(v.Current(ctx)).countTasks(ctx, tasks[service].queued, time.Time{})
}

const (
	// overdueAfter is how long a due task may wait without a warning.
	overdueAfter = 15 * time.Minute
	// overdueEvery is the pause between two counts of such tasks.
	overdueEvery = 20 * time.Second
)

// backlog is the last count of the tasks that had waited for overdueAfter.
type backlog struct {
	overdue uint32
	// at is when the count last worked, or else when it was first tried.
	at time.Time
}

var (
	errOverdue = diagnosis.Errorf("a background task of Stalwart has waited for over %s, so searches may miss mail; "+
		"fix: give indexing and housekeeping enough nodes; a task that a crash has cut runs again after an hour",
		english.Count(int(overdueAfter.Minutes()), "minute"))
	errUncounted = errors.New("it is unknown whether Stalwart's background tasks run")
)

// warning counts again if that is due. A count that fails is not a warning at first, since the check
// reports a lost store.
func (b *backlog) warning(now time.Time, count func() (uint32, error)) error {
	if now.Sub(b.at) > overdueEvery {
		switch n, err := count(); {
		case err == nil:
			b.overdue, b.at = n, now
		case b.at.IsZero():
			b.at = now
		case now.Sub(b.at) > overdueAfter:
			return fmt.Errorf("%w: %w", errUncounted, err)
		}
	}
	if b.overdue > 0 {
		return errOverdue
	}
	return nil
}

// overdueTasks returns an error if a background task has waited for overdueAfter, or may have.
func (a processAPI) overdueTasks(ctx context.Context) error {
	a.tasks.Lock()
	defer a.tasks.Unlock()
	now := time.Now()
	return a.tasks.backlog.warning(now, func() (uint32, error) { return a.countTasks(ctx, nil, now.Add(-overdueAfter)) })
}

// RunningTasks counts the background tasks that a process may still run, of those that it has lost.
func (v *Series) RunningTasks(ctx context.Context, p local.Process) (indexing, housekeeping uint32, err error) {
	a := v.processAPI(p)
	a.tasks.Lock()
	lost := a.tasks.lost
	a.tasks.Unlock()
	for name, into := range map[string]*uint32{background.Indexing: &indexing, background.Housekeeping: &housekeeping} {
		if since, isOff := lost[name]; isOff {
			n, unknown := a.countTasks(ctx, tasks[name].queued, since)
			*into, err = n, errors.Join(err, unknown)
		}
	}
	return indexing, housekeeping, err
}
