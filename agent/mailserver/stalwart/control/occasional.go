package control

import (
	"context"
	"sync"
	"time"
)

// occasional runs a slow test now and then, beside the observations, which must not wait for it.
type occasional[T any] struct {
	running sync.WaitGroup

	mu sync.Mutex
	// cancel is nil unless the test runs.
	cancel context.CancelFunc
	// of names what the last result is about.
	of   string
	last T
	due  time.Time
}

// latest returns the last result about a subject, or zero. It begins the test if that is due, or if the
// subject has changed. The test returns the pause before the next one, and its result.
func (o *occasional[T]) latest(ctx context.Context, subject string, test func(context.Context) (time.Duration, T)) (result T) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if subject == o.of {
		result = o.last
	}
	if o.cancel != nil || subject == o.of && time.Now().Before(o.due) {
		return result
	}
	ctx, o.cancel = context.WithCancel(context.WithoutCancel(ctx))
	o.running.Go(func() {
		pause, next := test(ctx)
		o.mu.Lock()
		defer o.mu.Unlock()
		o.cancel()
		o.cancel, o.of, o.last, o.due = nil, subject, next, time.Now().Add(pause)
	})
	return result
}

// result returns the last result, whatever it is about.
func (o *occasional[T]) result() T {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.last
}

func (o *occasional[T]) close() {
	o.mu.Lock()
	if o.cancel != nil {
		o.cancel()
	}
	o.mu.Unlock()
	o.running.Wait()
}
