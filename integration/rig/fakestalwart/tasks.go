package fakestalwart

import (
	"cmp"
	"slices"
	"time"

	"roster/proto/pause"
)

// taskTypes has, for each type of background task, the task of a role that runs it. Any
// process with a task runner takes the types that are missing here, such as AcmeRenewal.
var taskTypes = map[string]string{
	"IndexDocument": "searchIndexing", "UnindexDocument": "searchIndexing", "IndexTrace": "searchIndexing",
	"TenantMaintenance": "accountMaintenance", "ShareRevokeCleanup": "accountMaintenance", "BlobRecode": "storeMaintenance",
	"AccountMaintenance": "accountMaintenance", "DestroyAccount": "accountMaintenance",
	"StoreMaintenance": "storeMaintenance", "SpamFilterMaintenance": "spamClassifierTraining",
}

const (
	// taskLook is the time after which a runner looks for tasks without an event.
	taskLook = time.Minute
	// taskTime is how long a task takes.
	taskTime = 10 * time.Millisecond
	// taskLocks is the kind of object that holds the locks. Stalwart has them in its in-memory store.
	taskLocks = "lock"
	// purgeEvery is how often each process with the task taskScheduler schedules a purge.
	// FAKE_PURGE_EVERY replaces it.
	purgeEvery = 24 * time.Hour
)

// taskLock returns how long no other process takes a task that this one has begun.
func (p *Process) taskLock() time.Duration {
	if p.is016 {
		return time.Hour
	}
	return 5 * time.Minute
}

// hasTaskType reports whether this version has a type of background task.
func (p *Process) hasTaskType(name string) bool {
	if p.is016 {
		return name != "ShareRevokeCleanup" && name != "BlobRecode"
	}
	return taskTypes[name] != "searchIndexing"
}

// performs reports whether the process's role has a task, such as searchIndexing.
func (c *config) performs(task string) bool { return selects(c.tasks, "taskTypes", task) }

// startTasks starts the scheduler, and a runner if the role has a task for one. A reload
// changes which tasks they do, but starts no runner.
func (p *Process) startTasks() {
	if slices.ContainsFunc([]string{"searchIndexing", "accountMaintenance", "storeMaintenance", "spamClassifierTraining", "taskQueueProcessing"}, p.config().performs) {
		p.work.Go(p.runTasks)
	}
	if !p.is016 && p.config().performs("searchIndexing") {
		p.work.Go(p.runIndexing)
	}
	every, _ := time.ParseDuration(p.Env("FAKE_PURGE_EVERY"))
	p.work.Go(func() {
		for {
			select {
			case <-p.alive.Done():
				return
			case <-time.After(cmp.Or(every, purgeEvery)):
				if p.config().performs("taskScheduler") {
					p.log("INFO", "Task queued for processing (task-manager.task-queued)", "type", "purgeAccounts")
					p.addTask("StoreMaintenance")
				}
			}
		}
	})
}

// addTask stores a task for any process, and wakes this process's runner.
func (p *Process) addTask(kind string) {
	if err := edit(p.Store, "tasks", func(o *objects) {
		o.create("x:Task", object{"@type": kind, "status": object{"@type": "Pending", "due": time.Now().UTC().Format(time.RFC3339)}})
	}); err != nil {
		p.log("ERROR", "Store error (store.postgresql-error)", "reason", err)
	}
	p.newTask.send()
}

// taskFits reports whether a task fits the filter of a query.
func taskFits(task, filter object) bool {
	kind, latest := filter.text("@type"), filter.text("dueIsLessThanOrEqual")
	return (kind == "" || kind == task.text("@type")) && (latest == "" || task.inner("status").text("due") <= latest)
}

// runTasks is the task runner. A task of the fake has no effect.
func (p *Process) runTasks() {
	for {
		added := p.newTask.wait()
		if locked := p.lockTasks(); len(locked) > 0 && pause.For(p.alive, taskTime) {
			_ = edit(p.Store, "tasks", func(o *objects) { // else they run again when their locks end
				for _, id := range locked {
					delete((*o)["x:Task"], id)
					delete((*o)[taskLocks], id)
				}
			})
		}
		select {
		case <-p.alive.Done():
			return
		case <-added:
		case <-time.After(taskLook):
		}
	}
}

// lockTasks locks the tasks that this process may run, and returns their ids.
func (p *Process) lockTasks() (locked []string) {
	if p.away() || p.has(RedisLost) {
		return nil
	}
	_ = edit(p.Store, "tasks", func(o *objects) { // the next look tries again
		for id, task := range (*o)["x:Task"] {
			needed, has := taskTypes[task.text("@type")]
			until, _ := time.Parse(time.RFC3339, (*o)[taskLocks][id].text("until"))
			if (!has || p.config().performs(needed)) && time.Now().After(until) && taskFits(task, object{"dueIsLessThanOrEqual": time.Now().UTC().Format(time.RFC3339)}) {
				if (*o)[taskLocks] == nil {
					(*o)[taskLocks] = map[string]object{}
				}
				(*o)[taskLocks][id] = object{"until": time.Now().Add(p.taskLock()).Format(time.RFC3339)}
				locked = append(locked, id)
			}
		}
	})
	return locked
}
