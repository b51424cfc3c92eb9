package idle

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/cluster"
	"roster/integration/rig/testmail"
	"roster/proto/pause"
)

// crowd is many mail programs in IDLE. Each opens a new session a second after its session has ended.
type crowd struct {
	t    *testing.T
	size int
	// address returns where the next session goes.
	address func() (string, error)
	// mayFail is true while a host is lost.
	mayFail atomic.Bool
	open    atomic.Int64

	mu   sync.Mutex
	ends []end
}

// end is the end of a session.
type end struct {
	at      time.Time
	user    string
	goodbye bool
}

// newCrowd opens the sessions. Of ten, three belong to one user, and the others to a user each.
func newCrowd(t *testing.T, address func() (string, error), size int) *crowd {
	c := &crowd{t: t, size: size, address: address}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	for i := range size {
		user := accounts.User(i)
		if i%10 < 3 {
			user = accounts.User(i - i%10)
		}
		s, err := c.connect(user)
		must(t, err)
		running.Go(func() { c.keep(t.Context(), user, s) })
	}
	return c
}

func (c *crowd) connect(user string) (*testmail.IMAP, error) {
	address, err := c.address()
	if err != nil {
		return nil, err
	}
	s, err := login(address, user)
	if err != nil {
		return nil, err
	}
	if err := s.Begin("IDLE"); err != nil {
		_ = s.Close()
		return nil, err
	}
	c.open.Add(1)
	return s, nil
}

func (c *crowd) keep(ctx context.Context, user string, s *testmail.IMAP) {
	for s != nil {
		session := s
		stop := context.AfterFunc(ctx, func() { _ = session.Close() })
		goodbye := session.EndsWithGoodbye()
		stop()
		_ = session.Close()
		c.open.Add(-1)
		c.mu.Lock()
		c.ends = append(c.ends, end{time.Now(), user, goodbye})
		c.mu.Unlock()
		s = c.reconnect(ctx, user)
	}
}

// reconnect returns nil when ctx ends.
func (c *crowd) reconnect(ctx context.Context, user string) *testmail.IMAP {
	for pause.For(ctx, time.Second) {
		s, err := c.connect(user)
		if err == nil {
			return s
		}
		if !c.mayFail.Load() && ctx.Err() == nil {
			c.t.Errorf("%s could not open another session: %v", user, err)
		}
	}
	return nil
}

func (c *crowd) expectFailures(may bool) { c.mayFail.Store(may) }

func (c *crowd) awaitAll() {
	cluster.Until(c.t, bound, "all programs have a session", func() error {
		if open := c.open.Load(); open != int64(c.size) {
			return fmt.Errorf("%d have one", open)
		}
		return nil
	})
}

// visit makes a short session twice a second, until stop is called. None may fail.
func (c *crowd) visit() (stop func()) {
	ctx, cancel := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for pause.For(ctx, time.Second/2) {
			address, err := c.address()
			if err == nil {
				err = testmail.Visit(address, "ann")
			}
			if err != nil && ctx.Err() == nil {
				c.t.Errorf("a short session at %s: %v", time.Now().Format(time.TimeOnly), err)
			}
		}
	})
	c.t.Cleanup(running.Wait)
	return func() { cancel(); running.Wait() }
}

func (c *crowd) endsSince(began time.Time) []end {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.ends), func(e end) bool { return e.at.Before(began) })
}

// mostWithin returns the most ends in any period of a length.
func mostWithin(ends []end, length time.Duration) (most int) {
	first := 0
	for last, e := range ends {
		for e.at.Sub(ends[first].at) > length {
			first++
		}
		most = max(most, last-first+1)
	}
	return most
}
