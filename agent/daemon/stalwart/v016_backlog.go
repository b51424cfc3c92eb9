package stalwart

import (
	"context"
	"errors"
	"fmt"
	"time"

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
func (d *Driver) CountTasks(ctx context.Context, service string) (uint32, error) {
	if len(tasks[service].queued) == 0 {
		return 0, errors.ErrUnsupported
	}
	return d.api(d.currentProcess(ctx)).countTasks(ctx, tasks[service].queued, time.Time{})
}

const (
	// overdueAfter is how long a due task may wait without a warning.
	overdueAfter = 15 * time.Minute
	// overdueEvery is the pause between two counts of such tasks.
	overdueEvery = 20 * time.Second
)

// overdueTasks returns an error if a background task has waited for overdueAfter.
func (a api) overdueTasks(ctx context.Context) error {
	s := &a.tasks
	s.Lock()
	defer s.Unlock()
	if time.Since(s.overdueAt) > overdueEvery {
		if n, err := a.countTasks(ctx, nil, time.Now().Add(-overdueAfter)); err == nil { // the check reports a lost store
			s.overdue, s.overdueAt = n, time.Now()
		}
	}
	if s.overdue == 0 {
		return nil
	}
	return fmt.Errorf("a background task of Stalwart has waited for over %s, so searches may miss mail; "+
		"fix: give indexing and housekeeping enough nodes; a task that a crash has cut runs again after an hour",
		english.Count(int(overdueAfter.Minutes()), "minute"))
}
