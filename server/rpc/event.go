package rpc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/internal/diagnosis/redact"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
	"roster/server/channel"
	"roster/server/rpc/rpcerror"
)

// Events implements EventService.
type Events struct {
	v1.UnimplementedEventServiceServer
	Member
}

// eventsAtOnce limits how many events are read at once, and how many are in a page of
// a list.
const eventsAtOnce = 1000

// ListEvents implements EventService.
func (e *Events) ListEvents(ctx context.Context, r *v1.ListEventsRequest) (*v1.ListEventsResponse, error) {
	state, err := e.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	last, err := lastSent(r)
	if err != nil {
		return nil, err
	}
	newestFirst := func(e *v1.Event) string {
		return fmt.Sprintf("%020d %010d", math.MaxUint64-e.GetIndex(), math.MaxUint32-e.GetOrdinal())
	}
	size := min(cmp.Or(r.GetPageSize(), eventsAtOnce), eventsAtOnce)
	// Read one extra event to find out whether there is another page.
	events, oldest, err := state.LastEvents(r.GetAfterIndex(), int(size)+1, func(e *v1.Event) bool {
		return matches(e, r.GetNode(), r.GetKind()) && (r.GetService() == "" || e.GetService() == r.GetService()) &&
			(r.GetStartTime() == nil || !e.GetTime().AsTime().Before(r.GetStartTime().AsTime())) && newestFirst(e) > last
	})
	if err != nil {
		return nil, compacted(err, oldest)
	}
	events, next, err := pageOf(events, newestFirst, &v1.ListEventsRequest{PageSize: size, PageToken: r.GetPageToken()})
	return &v1.ListEventsResponse{Events: events, Index: state.Index(), OldestIndex: oldest, NextPageToken: next, CompleteSinceTime: state.EventsCompleteSince()}, err
}

func compacted(err error, oldest uint64) error {
	if errors.Is(err, fsm.ErrCompacted) {
		return rpcerror.New(codes.OutOfRange, rpcerror.Compacted, "events that far back are no longer kept: the oldest one has index %d", oldest)
	}
	return err
}

func matches(e *v1.Event, node, kind string) bool {
	return (node == "" || e.GetNode() == node) && strings.HasPrefix(e.GetKind(), kind)
}

// WatchEvents implements EventService.
func (e *Events) WatchEvents(r *v1.WatchEventsRequest, stream v1.EventService_WatchEventsServer) error {
	ctx := stream.Context()
	if err := waitForCluster(ctx, e.Machine); err != nil {
		return err
	}
	after, epoch := r.GetAfterIndex(), r.GetEpoch()
	for first := true; ; first = false {
		changed := e.Machine.Changed()
		state := e.Machine.State()
		now := state.Cluster().GetEpoch()
		if epoch != 0 && epoch != now {
			return rpcerror.New(codes.OutOfRange, rpcerror.Compacted, "the cluster was restored or recovered, so its events have changed: watch from the beginning")
		}
		epoch = now
		events, oldest, err := state.Events(after, eventsAtOnce)
		if err != nil {
			return compacted(err, oldest)
		}
		upTo := max(after, state.Index())
		more := len(events) >= eventsAtOnce
		if more {
			upTo = events[len(events)-1].GetIndex()
		}
		kept := slices.DeleteFunc(slices.Clone(events), func(e *v1.Event) bool { return !matches(e, r.GetNode(), r.GetKind()) })
		if first || len(kept) > 0 {
			for _, part := range eventParts(slice.Map(kept, redact.ForChat), upTo) {
				part.Epoch = epoch
				if err := stream.Send(part); err != nil {
					return err
				}
			}
		}
		after = upTo
		if !more && !channel.Wait(ctx, changed) {
			return ctx.Err()
		}
	}
}

// eventParts splits events into messages of limited size. The events of one log entry
// stay together unless they exceed largestPage, for example when a big site goes silent.
// A message's Index is the last entry that was sent completely. So a watcher that
// disconnects in the middle of an entry receives the whole entry again.
func eventParts(events []*v1.Event, upTo uint64) (parts []*v1.WatchEventsResponse) {
	size, from := 0, 0
	for i, e := range events {
		more := proto.Size(e)
		within := i > from && events[i-1].GetIndex() == e.GetIndex()
		if size += more; i > from && (size > maxWatchBytes && !within || size > largestPage) {
			parts = append(parts, &v1.WatchEventsResponse{Index: e.GetIndex() - 1, Events: events[from:i]})
			size, from = more, i
		}
	}
	return append(parts, &v1.WatchEventsResponse{Index: upTo, Events: events[from:]})
}
