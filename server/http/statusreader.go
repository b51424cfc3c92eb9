package http

import (
	"context"
	"encoding/json"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"roster/client/jsonform"
	v1 "roster/proto/roster/v1"
)

const (
	// liveInterval is the pause between two reads of the status.
	liveInterval = 500 * time.Millisecond
	// answerWithin is the timeout for reading the status, for the page and for metrics. It
	// is long enough for GetStatus to report that there is no leader.
	answerWithin = 5 * time.Second
	// liveEvents is how many recent events a newly opened page receives.
	liveEvents = 100
)

// statusReader reads the cluster's status once for all open pages. The first page that
// needs a new reading calls the API, and the other pages wait for the result. So the load
// does not grow with the number of pages, and is zero while no page is open.
type statusReader struct {
	api  grpc.ClientConnInterface
	turn chan struct{} // a lock that protects last
	last reading
}

func newStatusReader(api grpc.ClientConnInterface) *statusReader {
	return &statusReader{api: api, turn: make(chan struct{}, 1)}
}

// reading is an immutable snapshot of the status and the recent events.
type reading struct {
	ended time.Time
	err   error
	// version increases whenever the status or the events change.
	version uint64
	status  *v1.Status
	json    json.RawMessage // status, encoded
	events  []liveEvent     // newest first
	// allowed are the API methods permitted to the caller who made this reading.
	allowed []string
}

type liveEvent struct {
	index uint64
	json  json.RawMessage
}

// newest returns the index of the newest event, or 0.
func (r reading) newest() uint64 {
	if len(r.events) == 0 {
		return 0
	}
	return r.events[0].index
}

// read returns a reading that is not older than liveInterval.
func (r *statusReader) read(ctx context.Context) reading {
	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
	case <-ctx.Done():
		return reading{err: ctx.Err()}
	}
	if time.Since(r.last.ended) < liveInterval {
		return r.last
	}
	limited, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	next, err := r.last.next(limited, r.api)
	if err != nil {
		next = r.last
	}
	next.err, next.ended = err, time.Now()
	// Do not share an error that concerns only this page: the page was closed, or its
	// caller has too many open calls.
	if ctx.Err() == nil && status.Code(err) != codes.ResourceExhausted {
		r.last = next
	}
	return next
}

// next calls the API and returns the reading that follows r.
func (r reading) next(ctx context.Context, api grpc.ClientConnInterface) (reading, error) {
	answer, err := v1.NewClusterServiceClient(api).GetStatus(ctx, &v1.GetStatusRequest{})
	if err != nil {
		return r, err
	}
	before := r.status
	r.status, r.allowed = answer.GetStatus(), answer.GetAllowedCalls()
	if before.GetEpoch() != r.status.GetEpoch() {
		r.events = nil // after a restore, indexes may start again from a lower value
	}
	request := &v1.ListEventsRequest{AfterIndex: r.newest(), PageSize: liveEvents, Stale: true}
	recent, err := v1.NewEventServiceClient(api).ListEvents(ctx, request)
	if status.Code(err) == codes.OutOfRange && request.GetAfterIndex() != 0 {
		r.events, request.AfterIndex = nil, 0 // some unread events were deleted: start again
		recent, err = v1.NewEventServiceClient(api).ListEvents(ctx, request)
	}
	if err != nil || len(recent.GetEvents()) == 0 && sameStatus(before, r.status) {
		return r, err
	}
	r.version++
	if r.json, err = jsonform.MarshalCompact(r.status); err != nil {
		return r, err
	}
	events := make([]liveEvent, len(recent.GetEvents()), len(recent.GetEvents())+len(r.events))
	for i, e := range recent.GetEvents() {
		events[i].index = e.GetIndex()
		if events[i].json, err = jsonform.MarshalCompact(e); err != nil {
			return r, err
		}
	}
	events = append(events, r.events...)
	r.events = events[:min(len(events), liveEvents)]
	return r, nil
}

// sameStatus reports whether two statuses differ at most in the time and the index.
func sameStatus(a, b *v1.Status) bool {
	if a == nil || b == nil {
		return false
	}
	b = proto.CloneOf(b)
	b.Time, b.Index = a.GetTime(), a.GetIndex()
	return proto.Equal(a, b)
}
