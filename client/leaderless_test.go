package client_test

import (
	"context"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	healthv1 "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/test/bufconn"

	"roster/client"
	v1 "roster/proto/roster/v1"
)

// watched is three members in memory. A watch begins at the first one.
type watched struct {
	members []*fake
	client  *client.Client

	mu sync.Mutex
	// streams has the member and the after_index of each stream.
	streams []openedStream
}

type openedStream struct{ member, after int }

func newWatched(t *testing.T) *watched {
	w := &watched{}
	addresses := []string{"127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"}
	ports := map[string]*bufconn.Listener{}
	for i, address := range addresses {
		ports[address] = bufconn.Listen(1 << 16)
		m := startOn(t, ports[address])
		m.events = func(r *v1.WatchEventsRequest, s grpc.ServerStreamingServer[v1.WatchEventsResponse]) error {
			w.mu.Lock()
			w.streams = append(w.streams, openedStream{i, int(r.GetAfterIndex())})
			w.mu.Unlock()
			err := s.Send(&v1.WatchEventsResponse{Index: 7})
			<-s.Context().Done()
			return err
		}
		w.members = append(w.members, m)
	}
	w.client = newClient(t, client.Config{Members: addresses, Dial: func(ctx context.Context, address string) (net.Conn, error) {
		return ports[address].DialContext(ctx)
	}})
	begin(t, w.client, addresses[0])
	return w
}

// hear sets who hears a leader, with one character for each member. '+' does, '-' does not,
// and '?' is an old member.
func (w *watched) hear(all string) {
	for i, hears := range all {
		switch hears {
		case '+':
			w.members[i].health.SetServingStatus(client.LeaderHealthService, healthv1.HealthCheckResponse_SERVING)
		case '-':
			w.members[i].health.SetServingStatus(client.LeaderHealthService, healthv1.HealthCheckResponse_NOT_SERVING)
		}
	}
}

func TestAWatchLeavesAMemberWithoutALeaderOnlyForOneThatHasALeader(t *testing.T) {
	type phase struct {
		hear  string
		lasts time.Duration
	}
	stays := []openedStream{{0, 0}}
	for name, c := range map[string]struct {
		phases []phase
		want   []openedStream
	}{
		"its member is cut off":       {[]phase{{"--+", 3 * time.Second}}, []openedStream{{0, 0}, {2, 7}}},
		"the others elect one later":  {[]phase{{"---", time.Minute}, {"-+-", time.Second}}, []openedStream{{0, 0}, {1, 7}}},
		"no member has a leader":      {[]phase{{"---", time.Minute}, {"+++", time.Minute}}, stays},
		"the leader is briefly quiet": {[]phase{{"-++", 2 * time.Second}, {"+++", time.Second}, {"-++", 2 * time.Second}}, stays},
		"its member is old":           {[]phase{{"?++", time.Minute}}, stays},
		"the others are old":          {[]phase{{"-??", time.Minute}}, stays},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWatched(t)
				go func() {
					err := client.Watch(t.Context(), "events", v1.NewEventServiceClient(w.client).WatchEvents, &v1.WatchEventsRequest{}, func(*v1.WatchEventsResponse) error { return nil })
					if t.Context().Err() == nil {
						t.Errorf("the watch ended: %v", err)
					}
				}()
				time.Sleep(time.Second / 2) // so that each phase ends between two checks
				for _, p := range c.phases {
					w.hear(p.hear)
					time.Sleep(p.lasts)
				}
				w.mu.Lock()
				defer w.mu.Unlock()
				if !slices.Equal(w.streams, c.want) {
					t.Errorf("streams %v, want %v", w.streams, c.want)
				}
			})
		})
	}
}
