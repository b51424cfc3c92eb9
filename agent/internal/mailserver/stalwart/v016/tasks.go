package v016

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"roster/agent/daemon"
	"roster/agent/internal/mailserver/stalwart/local"
	"roster/internal/diagnosis"
	"roster/internal/mail/background"
	"roster/internal/mail/taskreload"
	v1 "roster/proto/roster/v1"
)

// Warnings about tasks.
const (
	// WarnTasksFixed means that a process runs tasks that its node does not have.
	WarnTasksFixed = taskreload.Fixed
	// WarnTasksWait means that a background task is long overdue.
	WarnTasksWait = "STALWART_TASKS_WAIT"
)

// task is a service without a port that a process of 0.16 can lose and regain by a reload.
type task struct {
	// ofRole are the tasks of Stalwart's role that belong to it.
	ofRole []string
	// queued are the types of its entries in Stalwart's queue of background tasks.
	queued []string
}

var tasks = map[string]task{
	local.Outbound:      {ofRole: []string{outboundTask}},
	background.Indexing: {[]string{"searchIndexing"}, []string{"IndexDocument", "UnindexDocument", "IndexTrace"}},
	push:                {}, // it has processes of its own instead
	background.Housekeeping: {
		[]string{"storeMaintenance", "accountMaintenance", "taskScheduler", "spamClassifierTraining"},
		[]string{"StoreMaintenance", "AccountMaintenance", "TenantMaintenance", "DestroyAccount", "SpamFilterMaintenance"},
	},
}

// TaskNames returns the services that a process can give up and regain.
func TaskNames() []string { return slices.Sorted(maps.Keys(tasks)) }

// tasksOff returns the tasks that a process must not run. One that is placed on no node runs on all.
func tasksOff(want daemon.Set, placed func(string) bool) []string {
	return slices.DeleteFunc(TaskNames(), func(name string) bool {
		return name == push || want[name] == daemon.Open || want[name] == daemon.Absent && want[daemon.Idle] == daemon.Absent && !placed(name)
	})
}

// roleTasks returns the property `tasks` of a role without some tasks.
func roleTasks(off []string) object {
	if len(off) == 0 {
		return object{"@type": "EnableAll"}
	}
	types := make(object)
	for _, name := range off {
		for _, one := range tasks[name].ofRole {
			types[one] = true
		}
	}
	return object{"@type": "DisableSome", "taskTypes": types}
}

// The descriptions of a process's role. The second one says that a reload must follow.
const (
	roleInForce  = "Roster's agent sets this role."
	roleChanging = "Roster's agent is changing this role."
)

var errNoRole = diagnosis.Errorf("the role of this process was deleted in Stalwart, so it follows no reload; fix: replace it with `roster maintenance run`")

// ownRole returns the name of the role that only the process with a host name has.
func ownRole(hostname string) string { return "roster-" + hostname }

// roleOf returns the name of a process's role, if the driver may change it. Otherwise it returns "".
func (v *Series) roleOf(p local.Process) string {
	if v.IsForeign() {
		return StartRole(p)
	}
	if name := p.Environment(roleVariable); name == ownRole(hostnameOf(p)) {
		return name
	}
	return ""
}

// switchesTasks reports whether a process has a role of its own, and others can do its work.
func (v *Series) switchesTasks(p local.Process) bool {
	return v.Facts.HasTasks() && p.PID != 0 && v.roleOf(p) != ""
}

// taskState is what the driver knows about the tasks of one process.
type taskState struct {
	sync.Mutex
	roleID string
	// lost has the tasks that are off, each with a time after which the process began none.
	lost map[string]time.Time
	// failure is why the last change failed, at failedAt. That is zero if it was interrupted.
	failure  error
	failedAt time.Time
	backlog  backlog
}

// roleByID returns a process's role. It searches all roles for the name only if the id finds none.
func (a api) roleByID(ctx context.Context, id, name string) (object, error) {
	if id != "" {
		if found, err := a.list(ctx, "x:ClusterRole", id); err != nil {
			return nil, err
		} else if len(found) > 0 {
			return found[0], nil
		}
	}
	role, err := a.role(ctx, name)
	if err == nil && role == nil {
		err = errNoRole
	}
	return role, err
}

// readTasks returns the tasks that a process has lost. sure is false while its role differs from
// what a finished change has written. After an error, lost is the last known answer.
func (a processAPI) readTasks(ctx context.Context, p local.Process) (lost map[string]time.Time, sure bool, err error) {
	s := &a.tasks
	s.Lock()
	defer s.Unlock()
	role, err := a.roleByID(ctx, s.roleID, p.Environment(roleVariable))
	if err != nil {
		return s.lost, false, err
	}
	if s.roleID = role.text("id"); role.text("description") != roleInForce {
		return s.lost, false, nil
	}
	lost, sure = make(map[string]time.Time), true
	for name, t := range tasks {
		has := len(slices.DeleteFunc(slices.Clone(t.ofRole), func(one string) bool { return !role.performs(one) }))
		if sure = sure && (has == 0 || has == len(t.ofRole)); has < len(t.ofRole) {
			if lost[name] = s.lost[name]; lost[name].IsZero() {
				lost[name] = time.Now()
			}
		}
	}
	s.lost = lost
	return lost, sure, nil
}

// setTasks makes a process run all tasks but off. A reload reaches all nodes, so it happens only
// for a change.
func (v *Series) setTasks(ctx context.Context, p local.Process, off []string) error {
	a := v.processAPI(p)
	lost, sure, err := a.readTasks(ctx, p)
	if name := StartRole(p); name != "" && errors.Is(err, errNoRole) {
		if err = v.createStartRole(ctx, a.api, name); err == nil {
			lost, sure, err = a.readTasks(ctx, p)
		}
	}
	a.tasks.Lock()
	id, failed := a.tasks.roleID, a.tasks.failure != nil
	a.tasks.Unlock()
	if err == nil && (!sure || !slices.Equal(slices.Sorted(maps.Keys(lost)), off)) {
		if err = a.change(ctx, "x:ClusterRole", id, object{"tasks": roleTasks(off), "description": roleChanging}); err == nil {
			err = a.reloadForTasks(ctx)
		}
		if err == nil {
			err = a.change(ctx, "x:ClusterRole", id, object{"description": roleInForce})
		}
		if err == nil {
			_, _, err = a.readTasks(ctx, p)
		}
	}
	if err == nil {
		err = a.listSender(ctx, hostnameOf(p), !slices.Contains(off, local.Outbound), failed)
	}
	a.tasks.Lock()
	defer a.tasks.Unlock()
	if a.tasks.failure, a.tasks.failedAt = err, time.Now(); errors.Is(ctx.Err(), context.Canceled) {
		a.tasks.failedAt = time.Time{} // the next step repeats it
	}
	return err
}

// SwitchTasks applies the wanted set to the tasks. Only a wanted task that stays off is an error:
// one that stays on must not make the node's other services fail. Observe warns of it.
func (v *Series) SwitchTasks(ctx context.Context, want daemon.Set) error {
	if !v.switchesTasks(v.Current(ctx)) || !v.AwaitAPI(ctx) {
		return nil
	}
	p := v.Current(ctx)
	if !v.switchesTasks(p) { // it has ended meanwhile
		return nil
	}
	err := v.setTasks(ctx, p, tasksOff(want, v.Spec.IsPlaced))
	a := v.processAPI(p)
	a.tasks.Lock()
	defer a.tasks.Unlock()
	for name := range a.tasks.lost {
		if err != nil && want[name] == daemon.Open {
			return fmt.Errorf("daemon %s: start %s: %w", v.Spec.Name, name, err)
		}
	}
	return nil
}

// retryTasksAfter is the pause before a failed change of the tasks is repeated.
const retryTasksAfter = 30 * time.Second

// ObserveTasks sets the mode of each task, and counts the background tasks that may still run.
func (v *Series) ObserveTasks(ctx context.Context, p local.Process, o *daemon.Observation) {
	want := v.Wanted()
	a, off := v.processAPI(p), tasksOff(want, v.Spec.IsPlaced)
	var lost map[string]time.Time
	switch {
	case v.switchesTasks(p):
		lost = v.observeRole(ctx, p, off, o)
	case v.IsForeign():
		o.AddAdvice(WarnTasksFixed, whyNoStartRole(p))
	case want != nil && len(off) > 0 && o.Running:
		o.AddAdvice(WarnTasksFixed, diagnosis.Errorf("this process of Stalwart has no role of its own, so it sends mail and runs all background tasks, "+
			"whatever the topology says; fix: replace it with `roster maintenance run`"))
	}
	for name, t := range tasks {
		s, claimed := o.Services[name]
		since, isOff := lost[name]
		if !claimed {
			continue
		}
		s.Mode = v.Mode(name, !isOff)
		if len(t.queued) > 0 && want[name] == daemon.Closed {
			n, err := a.countTasks(ctx, t.queued, since)
			if o.AddUnknown(v1.Observed_OBSERVED_SESSIONS, name, err); err == nil {
				s.Sessions = &n
			}
		}
		o.Services[name] = s
	}
}

// observeRole returns the tasks that a process has lost. It asks for a Set if those differ from off.
func (v *Series) observeRole(ctx context.Context, p local.Process, off []string, o *daemon.Observation) map[string]time.Time {
	a := v.processAPI(p)
	lost, sure, err := a.readTasks(ctx, p)
	a.tasks.Lock()
	defer a.tasks.Unlock()
	if v.IsForeign() && errors.Is(err, errNoRole) { // the next Set creates it
		if err = nil; a.tasks.failure == nil {
			o.AddAdvice(WarnTasksFixed, whyNotCreated(p, o))
		}
	}
	switch failure, at := a.tasks.failure, a.tasks.failedAt; {
	case errors.Is(err, errNoRole):
		o.AddAdvice(WarnTasksFixed, err)
	case err != nil: // the check reports a lost store
	case failure == nil:
		o.Unfinished = o.Unfinished || !sure || !slices.Equal(slices.Sorted(maps.Keys(lost)), off)
	case at.IsZero():
		o.Unfinished = true
	default:
		o.Unfinished = o.Unfinished || time.Since(at) > retryTasksAfter
		o.AddAdvice(WarnTasksFixed, fmt.Errorf("Stalwart's tasks cannot be changed: %w", failure))
	}
	return lost
}

// DropTasks takes all tasks from a process that will end. If that fails, its stop must wait for a pause in its work.
func (v *Series) DropTasks(ctx context.Context, p local.Process) {
	if !v.switchesTasks(p) {
		return
	}
	_ = v.setTasks(ctx, p, tasksOff(daemon.Set{daemon.Idle: daemon.Closed}, v.Spec.IsPlaced))
}
