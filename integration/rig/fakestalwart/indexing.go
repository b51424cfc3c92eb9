package fakestalwart

import (
	"roster/proto/pause"
	"time"
)

// indexQueue is the kind of the partitions that wait for indexing in 1.x. Each account has one.
const indexQueue = "x:IndexQueueStatus"

// addIndexing notes that a new message of an account must be indexed.
func (p *Process) addIndexing(account string) {
	if p.is016 {
		p.addTask("IndexDocument")
		return
	}
	err := edit(p.Store, "tasks", func(o *objects) {
		for id, partition := range (*o)[indexQueue] {
			if waiting, _ := partition["queuedUpdates"].(float64); partition.text("partition") == account {
				o.update(indexQueue, id, object{"queuedUpdates": waiting + 1})
				return
			}
		}
		o.create(indexQueue, object{"partition": account, "queuedUpdates": 1})
	})
	if err != nil {
		p.log("ERROR", "Store error (store.postgresql-error)", "reason", err)
	}
	p.Store.publish("index")
}

// runIndexing empties that queue until the process ends. No reload stops it.
func (p *Process) runIndexing() {
	for {
		added := p.newIndexing.wait()
		if !p.away() && !p.has(RedisLost) && pause.For(p.alive, taskTime) {
			_ = edit(p.Store, "tasks", func(o *objects) { delete(*o, indexQueue) }) // the next look tries again
		}
		select {
		case <-p.alive.Done():
			return
		case <-added:
		case <-time.After(taskLook):
		}
	}
}
