package rpc

import (
	"context"

	"google.golang.org/grpc/codes"

	"roster/server/problem"
)

const (
	// maxQueries is how many what-if queries may wait or run.
	maxQueries = 8
	// maxPlans is how many plans may wait or run. It is high because plans are fast, and
	// operators' writes need them. It only protects against a flood of requests.
	maxPlans = 64
)

// QueryQueue runs expensive queries one at a time, so that the member can serve other calls
// meanwhile. Callers wait for their turn. If too many wait, the next caller gets an
// error.
type QueryQueue struct {
	running  chan struct{} // has one element while a query runs
	admitted chan struct{} // has one element for each query that waits or runs
}

// NewQueryQueue returns the queue for what-if queries.
func NewQueryQueue() *QueryQueue { return queryQueue(maxQueries) }

// queryQueue returns an empty queue with the given capacity.
func queryQueue(most int) *QueryQueue {
	return &QueryQueue{running: make(chan struct{}, 1), admitted: make(chan struct{}, most)}
}

// runQueued waits for its turn and then runs work. If ctx ends, runQueued returns at
// once. Work that has started continues, and blocks the queue until it finishes.
func runQueued[T any](ctx context.Context, d *QueryQueue, work func() (T, error)) (T, error) {
	type outcome struct {
		answer   T
		err      error
		panicked any
	}
	var none T
	select {
	case d.admitted <- struct{}{}:
	default:
		return none, problem.New(codes.ResourceExhausted, problem.Busy, "this member works out %d such questions already, one after the other: ask again in a while, or ask another one", cap(d.admitted))
	}
	select {
	case d.running <- struct{}{}:
	case <-ctx.Done():
		<-d.admitted
		return none, toStatus(ctx.Err())
	}
	done := make(chan outcome, 1)
	go func() {
		var o outcome
		defer func() {
			o.panicked = recover() // re-raised below; in this goroutine it would crash the member
			<-d.running
			<-d.admitted
			done <- o
		}()
		o.answer, o.err = work()
	}()
	select {
	case o := <-done:
		if o.panicked != nil {
			panic(o.panicked)
		}
		return o.answer, o.err
	case <-ctx.Done():
		return none, toStatus(ctx.Err())
	}
}
