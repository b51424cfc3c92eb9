package fakestalwart

import (
	"slices"
	"time"
)

// taskTypes has, for each type of background task, the task of a role that runs it. Any
// process with a task runner takes the types that are missing here, such as AcmeRenewal.
var taskTypes = map[string]string{
	"IndexDocument": "searchIndexing", "UnindexDocument": "searchIndexing",
	"AccountMaintenance": "accountMaintenance", "DestroyAccount": "accountMaintenance",
	"StoreMaintenance": "storeMaintenance", "SpamFilterMaintenance": "spamClassifierTraining",
}

const (
	// taskLook is the time after which a runner looks for tasks without an event.
	taskLook = 5 * time.Minute
	// purgeEvery is how often each process with the task taskScheduler schedules a purge.
	purgeEvery = 24 * time.Hour
)

// performs reports whether the process's role has a task, such as searchIndexing.
func (c *config) performs(task string) bool { return selects(c.tasks, "taskTypes", task) }

// startTasks starts the scheduler, and a runner if the role has a task for one. A reload
// changes which tasks they do, but starts no runner.
func (p *Process) startTasks() {
	if slices.ContainsFunc([]string{"searchIndexing", "accountMaintenance", "storeMaintenance", "spamClassifierTraining", "taskQueueProcessing"}, p.config().performs) {
		p.work.Go(p.runTasks)
	}
	p.work.Go(func() {
		for {
			select {
			case <-p.alive.Done():
				return
			case <-time.After(purgeEvery):
				if p.config().performs("taskScheduler") {
					p.addTask("StoreMaintenance")
				}
			}
		}
	})
}

// addTask stores a task for any process, and wakes this process's runner.
func (p *Process) addTask(kind string) {
	if err := edit(p.Store, "tasks", func(o *objects) { o.create("x:Task", object{"@type": kind}) }); err != nil {
		p.log("ERROR", "Store error (store.postgresql-error)", "reason", err)
	}
	p.newTask.send()
}

// runTasks is the task runner. A task of the fake has no effect and takes no time.
func (p *Process) runTasks() {
	for {
		added := p.newTask.wait()
		if !p.away() {
			_ = edit(p.Store, "tasks", func(o *objects) { // the next look tries again
				for id, task := range (*o)["x:Task"] {
					if needed, has := taskTypes[task.text("@type")]; !has || p.config().performs(needed) {
						delete((*o)["x:Task"], id)
					}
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
