package rpc

import (
	"context"
	"sync"

	"google.golang.org/grpc/codes"

	"roster/server/rpc/rpcerror"
	"roster/server/trust/auth"
)

const (
	// maxQueries is how many what-if queries of one caller may wait or run.
	maxQueries = 8
	// maxPlans is how many plans of one caller may wait or run. It is high because plans are fast,
	// and operators' writes need them. It only protects against a flood of requests.
	maxPlans = 64
)

// QueryQueue runs expensive queries one at a time, so that the member can serve other calls
// meanwhile. Callers take turns, so one with many queries delays the others by only one.
// A caller with too many queries gets an error.
type QueryQueue struct {
	running chan struct{} // has one element while a query runs
	callers *queryCallers
}

// queryCallers has the callers with queries that wait or run.
type queryCallers struct {
	// most is how many each of them may have.
	most int

	mu     sync.Mutex
	byName map[string]*callerQueries
}

// callerQueries has the queries of one caller that wait or run.
type callerQueries struct {
	count int
	turn  chan struct{} // has one element while one of them runs, or waits for other callers
}

// NewQueryQueue returns the queue for what-if queries.
func NewQueryQueue() *QueryQueue { return queryQueue(maxQueries) }

// queryQueue returns an empty queue with the given capacity for each caller.
func queryQueue(most int) *QueryQueue {
	return &QueryQueue{running: make(chan struct{}, 1), callers: &queryCallers{most: most, byName: map[string]*callerQueries{}}}
}

// admit counts a query of a caller. It returns nil if the caller has too many.
func (q *queryCallers) admit(caller string) *callerQueries {
	q.mu.Lock()
	defer q.mu.Unlock()
	own := q.byName[caller]
	if own == nil {
		own = &callerQueries{turn: make(chan struct{}, 1)}
		q.byName[caller] = own
	}
	if own.count >= q.most {
		return nil
	}
	own.count++
	return own
}

func (q *queryCallers) dismiss(caller string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.byName[caller].count--; q.byName[caller].count == 0 {
		delete(q.byName, caller)
	}
}

// begin waits until a query may run. Call end after it.
func (q *QueryQueue) begin(ctx context.Context) (end func(), err error) {
	caller := auth.Caller(ctx).URI()
	own := q.callers.admit(caller)
	if own == nil {
		return nil, rpcerror.New(codes.ResourceExhausted, rpcerror.Busy,
			"this member already has %d such queries of yours, and runs them one at a time: ask again in a while, or ask another one", q.callers.most)
	}
	select {
	case own.turn <- struct{}{}:
	case <-ctx.Done():
		q.callers.dismiss(caller)
		return nil, toStatus(ctx.Err())
	}
	leave := func() {
		<-own.turn
		q.callers.dismiss(caller)
	}
	select {
	case q.running <- struct{}{}:
	case <-ctx.Done():
		leave()
		return nil, toStatus(ctx.Err())
	}
	return func() {
		<-q.running
		leave()
	}, nil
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
	end, err := d.begin(ctx)
	if err != nil {
		return none, err
	}
	done := make(chan outcome, 1)
	go func() {
		var o outcome
		defer func() {
			o.panicked = recover() // re-raised below; in this goroutine it would crash the member
			end()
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
