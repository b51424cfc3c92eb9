package client_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/test/bufconn"

	"roster/client"
	v1 "roster/proto/roster/v1"
)

const first, second, third = "127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"

// changing is a cluster in memory whose members name each other. Each event has the port of its member as its index.
type changing struct {
	members map[string]*fake
	ports   map[string]*bufconn.Listener
	named   atomic.Pointer[string]
}

func newChanging(t *testing.T) *changing {
	c := &changing{members: map[string]*fake{}, ports: map[string]*bufconn.Listener{}}
	c.name(first)
	nameMembers := func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
		_ = grpc.SetHeader(ctx, metadata.Pairs(client.MembersHeader, *c.named.Load()))
		return handler(ctx, request)
	}
	for i, address := range []string{first, second, third} {
		c.ports[address] = bufconn.Listen(1 << 16)
		c.members[address] = startOn(t, c.ports[address], grpc.UnaryInterceptor(nameMembers))
		c.members[address].events = func(_ *v1.WatchEventsRequest, s grpc.ServerStreamingServer[v1.WatchEventsResponse]) error {
			err := s.Send(&v1.WatchEventsResponse{Index: uint64(i + 1)})
			<-s.Context().Done()
			return err
		}
	}
	return c
}

func (c *changing) name(members ...string) { c.named.Store(new(strings.Join(members, ","))) }

// replace names a new member for some seconds, and then ends the old one.
func (c *changing) replace(old, next string) {
	c.name(old, next)
	time.Sleep(5 * time.Second)
	c.name(next)
	c.members[old].kill()
	time.Sleep(10 * time.Second)
}

func (c *changing) client(t *testing.T, learned ...string) *client.Client {
	return newClient(t, client.Config{Members: []string{first}, Learned: learned, Dial: func(ctx context.Context, address string) (net.Conn, error) {
		return c.ports[address].DialContext(ctx)
	}})
}

func answers(t *testing.T, c *client.Client) bool {
	_, err := v1.NewNodeServiceClient(c).GetNode(within(t, patient), &v1.GetNodeRequest{})
	return err == nil
}

func TestAWatchOutlivesAllMembersOfItsConfig(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newChanging(t)
		ctx, cancel := context.WithCancel(t.Context())
		var seen []uint64
		ended := make(chan error)
		go func() {
			ended <- client.Watch(ctx, "events", v1.NewEventServiceClient(cluster.client(t)).WatchEvents, &v1.WatchEventsRequest{}, func(r *v1.WatchEventsResponse) error {
				seen = append(seen, r.GetIndex())
				return nil
			})
		}()
		cluster.replace(first, second)
		cluster.replace(second, third)
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) || !slices.Equal(seen, []uint64{1, 2, 3}) {
			t.Errorf("the watch was on the members %v, and ended with %v", seen, err)
		}
	})
}

func TestAClientThatFollowsTheMembersFindsThemAfterItsRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newChanging(t)
		running := cluster.client(t)
		ctx, cancel := context.WithCancel(t.Context())
		var kept []string
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			running.FollowMembers(ctx, func(members []string) { kept = members })
		}()
		cluster.replace(first, second)
		cluster.replace(second, third)
		cancel()
		<-ended
		if !slices.Equal(kept, []string{third}) || !answers(t, running) || !answers(t, cluster.client(t, kept...)) {
			t.Errorf("the client has kept %v, or a call fails", kept)
		}
	})
}

func TestAClientWithoutAWatchCallsOnlyTheMembersOfItsConfig(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newChanging(t)
		cluster.name(first, second)
		c := cluster.client(t)
		if !answers(t, c) {
			t.Fatal("the first call fails")
		}
		cluster.members[first].kill()
		if answers(t, c) {
			t.Error("another member has answered")
		}
	})
}

func TestAClientLearnsOnlyAddressesThatItMayUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := newChanging(t)
		cluster.name(second, "", "no port", "192.0.2.1:7401", first) // without TLS, only loopback is allowed
		c := cluster.client(t)
		if !answers(t, c) || !slices.Equal(c.Learned(), []string{first, second}) {
			t.Errorf("the client has learned %v", c.Learned())
		}
	})
}
