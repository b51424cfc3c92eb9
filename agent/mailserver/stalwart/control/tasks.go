package control

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/internal/diagnosis"
	"roster/internal/mail/background"
	"roster/internal/mail/taskreload"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Warnings about tasks.
const (
	// WarnTasksFixed means that a process runs tasks that its node does not have.
	WarnTasksFixed = taskreload.Fixed
	// WarnTasksWait means that a background task is long overdue.
	WarnTasksWait = "STALWART_TASKS_WAIT"
)

// ofRole has the tasks of Stalwart's role that belong to each service without a port. A process that starts
// without outboundMta never sends, so each one starts with it.
var ofRole = map[string][]string{
	local.Outbound:          {"outboundMta"},
	indexing:                {indexingTask},
	background.Housekeeping: {"storeMaintenance", "accountMaintenance", "taskScheduler", "spamClassifierTraining"},
}

// TaskNames returns the services that a node can give up and regain without a new serving process.
func TaskNames() []string { return []string{background.Housekeeping, indexing, push, local.Outbound} }

// byReload returns the services that a running process loses and regains by a reload, sorted.
func (a processAPI) byReload() []string {
	if a.series == local.V016 {
		return []string{background.Housekeeping, indexing, local.Outbound}
	}
	return []string{background.Housekeeping, local.Outbound}
}

// tasksOff returns those of some tasks that a process must not run. One that is placed on no node runs on all.
func tasksOff(names []string, want daemon.Set, placed func(string) bool) []string {
	return slices.DeleteFunc(names, func(name string) bool {
		isUnmentioned := want[name] == daemon.Absent && want[daemon.Idle] == daemon.Absent
		runsEverywhere := isUnmentioned && !placed(name)
		return want[name] == daemon.Open || runsEverywhere
	})
}

// roleTasks returns the property `tasks` of a role without some services.
func roleTasks(off []string, leavesIndexing bool) object {
	types := make(object)
	for _, name := range off {
		for _, one := range ofRole[name] {
			types[one] = true
		}
	}
	if leavesIndexing {
		types[indexingTask] = true
	}
	if len(types) == 0 {
		return object{"@type": "EnableAll"}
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
func (ctl *Control) roleOf(p local.Process) string {
	if ctl.IsForeign() {
		return StartRole(p)
	}
	if name := p.Environment(roleVariable); name == ownRole(hostnameOf(p)) {
		return name
	}
	return ""
}

// SwitchesTasks reports whether a process has a role of its own, and others can do its work.
func (ctl *Control) SwitchesTasks(p local.Process) bool {
	return ctl.Facts.HasTasks && p.PID != 0 && ctl.roleOf(p) != ""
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
}

// roleByID returns a process's role. It searches all roles for the name only if the id finds none.
func (a api) roleByID(ctx context.Context, id, name string) (object, error) {
	if id != "" {
		if found, err := a.List(ctx, registry.ClusterRole, id); err != nil {
			return nil, err
		} else if len(found) > 0 {
			return found[0], nil
		}
	}
	role, err := a.Role(ctx, name)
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
	if s.roleID = role.Text("id"); role.Text("description") != roleInForce {
		return s.lost, false, nil
	}
	lost, sure = make(map[string]time.Time), true
	for _, name := range a.byReload() {
		has := len(slice.Filter(ofRole[name], func(one string) bool { return performs(role, one) }))
		if sure = sure && (has == 0 || has == len(ofRole[name])); has < len(ofRole[name]) {
			if lost[name] = s.lost[name]; lost[name].IsZero() {
				lost[name] = time.Now()
			}
		}
	}
	s.lost = lost
	return lost, sure, nil
}

// setTasks makes a process run the tasks of a set. A reload reaches all nodes, so it happens only
// for a change.
func (ctl *Control) setTasks(ctx context.Context, p local.Process, want daemon.Set) error {
	a := ctl.processAPI(ctx, p)
	off := tasksOff(a.byReload(), want, ctl.Spec.IsPlaced)
	lost, sure, err := a.readTasks(ctx, p)
	if name := StartRole(p); name != "" && errors.Is(err, errNoRole) {
		if err = ctl.createStartRole(ctx, a.api, name); err == nil {
			lost, sure, err = a.readTasks(ctx, p)
		}
	}
	a.tasks.Lock()
	id, failed := a.tasks.roleID, a.tasks.failure != nil
	a.tasks.Unlock()
	if err == nil && (!sure || !slices.Equal(slices.Sorted(maps.Keys(lost)), off)) {
		if err = a.Change(ctx, registry.ClusterRole, id, object{"tasks": roleTasks(off, leavesIndexing(p)), "description": roleChanging}); err == nil {
			err = a.reloadForTasks(ctx)
		}
		if err == nil {
			err = a.Change(ctx, registry.ClusterRole, id, object{"description": roleInForce})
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
func (ctl *Control) SwitchTasks(ctx context.Context, want daemon.Set) error {
	if !ctl.SwitchesTasks(ctl.Current(ctx)) || !ctl.AwaitAPI(ctx) {
		return nil
	}
	p := ctl.Current(ctx)
	if !ctl.SwitchesTasks(p) { // it has ended meanwhile
		return nil
	}
	err := ctl.setTasks(ctx, p, want)
	a := ctl.processAPI(ctx, p)
	a.tasks.Lock()
	defer a.tasks.Unlock()
	for name := range a.tasks.lost {
		if err != nil && want[name] == daemon.Open {
			return fmt.Errorf("daemon %s: start %s: %w", ctl.Spec.Name, name, err)
		}
	}
	return nil
}

// retryTasksAfter is the pause before a failed change of the tasks is repeated.
const retryTasksAfter = 30 * time.Second

// ObserveTasks sets the mode of each task, and counts the background tasks that may still run.
func (ctl *Control) ObserveTasks(ctx context.Context, p local.Process, o *daemon.Observation) {
	want := ctl.Wanted()
	a := ctl.processAPI(ctx, p)
	off := tasksOff(a.byReload(), want, ctl.Spec.IsPlaced)
	var lost map[string]time.Time
	switch {
	case ctl.SwitchesTasks(p):
		lost = ctl.observeRole(ctx, p, off, o)
		alwaysIndexes := a.series != local.V016 && a.series != "" && !leavesIndexing(p)
		if alwaysIndexes && want != nil && want[indexing] == daemon.Absent && ctl.Spec.IsPlaced(indexing) {
			o.AddAdvice(WarnIndexes, ctl.whyIndexes(ctx, a.api))
		}
	case ctl.IsForeign():
		o.AddAdvice(WarnTasksFixed, whyNoStartRole(p))
	case want != nil && len(off) > 0 && o.Running:
		o.AddAdvice(WarnTasksFixed, diagnosis.Errorf("this process of Stalwart has no role of its own, so it sends mail and runs all background tasks, "+
			"whatever the topology says; fix: replace it with `roster maintenance run`"))
	}
	for name := range ofRole {
		s, claimed := o.Services[name]
		since, isOff := lost[name]
		if !claimed || hasExtras(name, p) {
			continue
		}
		s.Mode = ctl.Mode(name, !isOff)
		if name != local.Outbound && want[name] == daemon.Closed {
			n, err := a.countWork(ctx, name, since)
			if o.AddUnknown(v1.Observed_OBSERVED_SESSIONS, name, err); err == nil {
				s.Sessions = &n
			}
		}
		o.Services[name] = s
	}
}

// observeRole returns the tasks that a process has lost. It asks for a Set if those differ from off.
func (ctl *Control) observeRole(ctx context.Context, p local.Process, off []string, o *daemon.Observation) map[string]time.Time {
	a := ctl.processAPI(ctx, p)
	lost, sure, err := a.readTasks(ctx, p)
	a.tasks.Lock()
	defer a.tasks.Unlock()
	if ctl.IsForeign() && errors.Is(err, errNoRole) { // the next Set creates it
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
func (ctl *Control) DropTasks(ctx context.Context, p local.Process) {
	if !ctl.SwitchesTasks(p) {
		return
	}
	_ = ctl.setTasks(ctx, p, daemon.Set{daemon.Idle: daemon.Closed})
}
