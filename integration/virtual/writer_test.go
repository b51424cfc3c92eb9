package virtual

import (
	"context"
	"errors"
	"fmt"
	"time"

	"roster/client"
	"roster/integration/virtual/internal/story"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// again is how often the writer repeats an old request: after each fifth write.
const again = 5

// writer sets a label of a node to 1, 2, 3 and so on, through any member. It sends each
// value with one request id until it is acknowledged. After every fifth write it also
// repeats the request before. If the cluster applied that request again, the label
// would get an older value.
type writer struct {
	w    *world
	api  *client.Client
	node string
	stop context.CancelFunc
	done chan struct{}

	// Only the writer's goroutine uses the fields below, until it has ended.
	acked, sent int
	ids         map[string]bool // of the acknowledged requests
}

// startWriter starts a node without services that gets no faults, and a writer of its label.
func (w *world) startWriter() *writer {
	h := newHost(w, story.Host{ID: "scribe", Region: "a", Zone: "a1", Store: "a"})
	h.daemons, h.joined = nil, true
	h.follow()
	w.running.Go(func() { <-w.ctx.Done(); h.stop() })
	w.await(w.ctx, time.Minute, func() bool { return w.state().Node(h.ID) != nil })
	ctx, stop := context.WithCancel(w.ctx)
	s := &writer{w: w, api: w.client(w.outside), node: h.ID, stop: stop, done: make(chan struct{}), ids: map[string]bool{}}
	go func() {
		defer close(s.done)
		s.run(ctx)
	}()
	return s
}

func (s *writer) run(ctx context.Context) {
	var before *v1.UpdateNodeRequest
	var index uint64
	for value := 1; ctx.Err() == nil; value++ {
		now := &v1.UpdateNodeRequest{RequestId: s.api.RequestID(), Id: s.node, SetLabels: map[string]string{"count": fmt.Sprint(value)}}
		s.sent = value
		answer, ok := s.until(ctx, now)
		if !ok {
			return
		}
		s.acked, s.ids[now.GetRequestId()] = value, true
		if value%again == 0 {
			repeated, ok := s.until(ctx, before)
			if ok && repeated.GetIndex() != index {
				s.fault("request %s was done at index %d and at %d", before.GetRequestId(), index, repeated.GetIndex())
			}
			s.check(ctx, value)
		}
		before, index = now, answer.GetIndex()
		pause.For(ctx, time.Second)
	}
}

func (s *writer) until(ctx context.Context, request *v1.UpdateNodeRequest) (*v1.UpdateNodeResponse, bool) {
	for ctx.Err() == nil {
		attempt, cancel := context.WithTimeout(ctx, 5*time.Second)
		answer, err := v1.NewNodeServiceClient(s.api).UpdateNode(attempt, request)
		cancel()
		if err == nil {
			return answer, true
		}
		pause.For(ctx, 300*time.Millisecond)
	}
	return nil, false
}

// check reads the label and compares it with want. Only the writer changes the label.
func (s *writer) check(ctx context.Context, want int) {
	attempt, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	got, err := v1.NewNodeServiceClient(s.api).GetNode(attempt, &v1.GetNodeRequest{Id: s.node})
	if label := got.GetNode().GetLabels()["count"]; err == nil && label != fmt.Sprint(want) {
		s.fault("%d was acknowledged, the cluster has %q", want, label)
	}
}

func (s *writer) fault(format string, args ...any) { s.w.log.breaks("log/write", format, args...) }

// end stops the writer, and notes the writes that were lost or applied twice.
func (s *writer) end() {
	s.stop()
	<-s.done
	ctx, cancel := context.WithTimeout(s.w.ctx, time.Minute)
	defer cancel()
	node, err := v1.NewNodeServiceClient(s.api).GetNode(ctx, &v1.GetNodeRequest{Id: s.node})
	list, listErr := client.ListAll(ctx, v1.NewEventServiceClient(s.api).ListEvents, &v1.ListEventsRequest{})
	if err := errors.Join(err, listErr); err != nil {
		s.fault("what was written cannot be read: %v", err)
		return
	}
	label, events := node.GetNode().GetLabels()["count"], list.GetEvents()
	if label != fmt.Sprint(s.acked) && label != fmt.Sprint(s.sent) {
		s.fault("acknowledged %d, sent %d, the cluster has %q", s.acked, s.sent, label)
	}
	done := map[string]uint64{}
	for _, e := range events {
		id := e.GetRequestId()
		if id == "" {
			continue
		}
		if at, twice := done[id]; twice && at != e.GetIndex() {
			s.fault("request %s was done at index %d and at %d", id, at, e.GetIndex())
		}
		done[id] = e.GetIndex()
	}
	for id := range s.ids {
		if done[id] == 0 {
			s.fault("request %s was acknowledged, and no event tells of it", id)
		}
	}
}
