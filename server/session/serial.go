package session

import (
	"context"
	"sync"

	"roster/server/channel"
)

// serial runs a function after each request, never twice at the same time. Requests that arrive
// meanwhile share the next run. It has no goroutine while there is nothing to do, since a member
// has thousands of sessions.
type serial struct {
	run func()
	// spare runs the function for soon. It may be nil.
	spare spareGoroutines

	mu sync.Mutex
	// Requests wait until started is true, and are ignored once stopped is true.
	started, stopped   bool
	running, requested bool
	runs               sync.WaitGroup
}

// request reports whether the caller must call work.
func (s *serial) request() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.requested = true; !s.started || s.stopped || s.running {
		return false
	}
	s.running = true
	s.runs.Add(1)
	return true
}

// work runs the function until no request is left.
func (s *serial) work() {
	defer s.runs.Done()
	for s.next() {
		s.run()
	}
}

func (s *serial) next() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running, s.requested = s.requested && !s.stopped, false
	return s.running
}

// soon runs the function in another goroutine.
func (s *serial) soon() {
	if s.request() {
		s.spare.run(s.work)
	}
}

// here runs the function in this goroutine, unless another one does.
func (s *serial) here() {
	if s.request() {
		s.work()
	}
}

// idle reports whether the function may run, and does not.
func (s *serial) idle() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.started && !s.running
}

// start runs the function for the first time.
func (s *serial) start() {
	s.mu.Lock()
	s.started = true
	s.mu.Unlock()
	s.soon()
}

// stop prevents further runs. runs.Wait then waits for the current one.
func (s *serial) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopped = true
}

// spareGoroutines gives work to goroutines that wait for it. Their stacks have grown already. A
// new goroutine copies its stack several times while it encodes one message.
type spareGoroutines chan func()

// run calls work in a spare goroutine, or in a new one if none waits.
func (s spareGoroutines) run(work func()) {
	select {
	case s <- work:
	default:
		go work()
	}
}

// serve is one spare goroutine. It returns when ctx ends.
func (s spareGoroutines) serve(ctx context.Context) {
	for work := range channel.Values(ctx, s) {
		work()
	}
}
