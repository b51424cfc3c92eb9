package http

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	v1 "roster/proto/roster/v1"
)

// countingConn is an API that takes a while to answer.
type countingConn struct {
	grpc.ClientConnInterface
	statuses int
	refusal  error
}

func (c *countingConn) Invoke(ctx context.Context, method string, _, answer any, _ ...grpc.CallOption) error {
	if strings.HasSuffix(method, "/GetStatus") {
		c.statuses++
		answer.(*v1.GetStatusResponse).Status = &v1.Status{Epoch: 1}
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(time.Millisecond):
		return c.refusal
	}
}

func TestManyPagesCostTheMembersAsMuchAsOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := &countingConn{}
		r := newStatusReader(api)
		ask := func() {
			var pages sync.WaitGroup
			for range 20 {
				pages.Go(func() {
					if got := r.read(t.Context()); got.err != nil || got.version != 1 {
						t.Errorf("a page got %+v", got)
					}
				})
			}
			pages.Wait()
		}
		ask()
		ask()
		if api.statuses != 1 {
			t.Errorf("20 pages asked %d times", api.statuses)
		}
		time.Sleep(liveInterval)
		ask()
		if api.statuses != 2 {
			t.Errorf("after the next interval, they had asked %d times", api.statuses)
		}
	})
}

// The page that reads for the others may be closed at any time.
func TestAClosedPageDoesNotDisturbTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newStatusReader(&countingConn{})
		closed, end := context.WithCancel(t.Context())
		end()
		if got := r.read(closed); !errors.Is(got.err, context.Canceled) {
			t.Errorf("the closed page got %+v", got)
		}
		if got := r.read(t.Context()); got.err != nil {
			t.Errorf("another page got %v", got.err)
		}
	})
}

func TestTheRefusalOfOneCallerDoesNotDisturbTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := &countingConn{refusal: status.Error(codes.ResourceExhausted, "too many calls are open")}
		r := newStatusReader(api)
		if got := r.read(t.Context()); got.err == nil {
			t.Error("the caller with too many calls got an answer")
		}
		api.refusal = nil
		if got := r.read(t.Context()); got.err != nil {
			t.Errorf("another caller got %v", got.err)
		}
	})
}
