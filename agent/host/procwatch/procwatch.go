// Package procwatch tells a driver when a daemon's process ends, although the process is no child of the agent.
// It also tells a process that works from one that hangs. It asks only the kernel, never signals or reaps a
// process, and must not know drivers. Begin reading at End.Follow and Progress.Advanced.
package procwatch

import (
	"context"
	"slices"
	"sync"

	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	"roster/agent/host/procfs"
)

// End waits for the end of one process at a time. The zero value watches none. It is safe for concurrent use.
type End struct {
	mu    sync.Mutex
	id    procfs.ID
	ended chan struct{}
	// stop ends the goroutine that waits for id, and waits for it.
	stop   func()
	closed bool
	search Search
}

// Follow watches the process of an observation. If the driver does not know it, Follow
// watches the oldest process that listens on the daemon's ports.
func (w *End) Follow(spec daemon.Spec, o daemon.Observation) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed || !o.Running && !o.Adoptable {
		return
	}
	var id procfs.ID
	if o.PID != 0 {
		id, _ = procfs.Find(int(o.PID)) // it may have ended
	} else if !w.id.Alive() {
		id = w.search.Listener(spec)
	}
	if id.PID == 0 || id == w.id {
		return
	}
	if w.stop != nil {
		w.stop()
	}
	ctx, cancel := context.WithCancel(context.Background())
	var waiting sync.WaitGroup
	ended := make(chan struct{})
	w.id, w.ended, w.stop = id, ended, func() { cancel(); waiting.Wait() }
	waiting.Go(func() {
		if id.Wait(ctx) == nil {
			close(ended)
		}
	})
}

// Search finds the process of a daemon by its ports. The zero value is ready to use.
type Search struct {
	// last is the listener whose process was last looked for. failed is true if that gave nothing.
	last   string
	failed bool
}

// Reject makes later searches return zero, until the daemon has a new listener.
func (w *Search) Reject() { w.failed = true }

// Listener returns the oldest process that listens on the daemon's ports, or zero. The search
// reads the files of all processes, so it is not repeated for a listener that it did not find.
func (w *Search) Listener(spec daemon.Spec) (oldest procfs.ID) {
	open, _ := sockets.At(sockets.Listening, spec.Endpoints(nil)) // without the list, probes notice the end
	if w.failed && slices.ContainsFunc(open, func(s sockets.Socket) bool { return s.Inode == w.last }) || len(open) == 0 {
		return oldest
	}
	for _, id := range procfs.All() {
		// Process 1 holds the sockets of socket units.
		if id.PID != 1 && (oldest.PID == 0 || id.Start < oldest.Start) && sockets.Held(id.PID, open) {
			oldest = id
		}
	}
	w.last, w.failed = open[0].Inode, oldest.PID == 0
	return oldest
}

// Ended implements daemon.Watcher.
func (w *End) Ended() <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.id.Alive() {
		return nil
	}
	return w.ended
}

// HasEnded reports whether a process was watched, and has ended.
func (w *End) HasEnded() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.id.PID != 0 && !w.id.Alive()
}

// Close ends the watch for good.
func (w *End) Close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed = true; w.stop != nil {
		w.stop()
	}
}
