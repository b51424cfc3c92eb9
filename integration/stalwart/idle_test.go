package stalwart

import (
	"errors"
	"sync"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/testmail"
)

// idlers are mail programs that wait for mail. If a session ends, its program opens
// another one.
type idlers struct {
	t     *testing.T
	proxy *haproxy.Proxy

	running sync.WaitGroup

	mu    sync.Mutex
	ended []ending
	open  map[*testmail.IMAP]string // the node of each session
	over  bool
}

// ending is the end of a session that the server closed.
type ending struct {
	node string
	at   time.Time
}

// newIdlers returns idlers without sessions. All later sessions end with the test.
func newIdlers(t *testing.T, proxy *haproxy.Proxy) *idlers {
	t.Helper()
	i := &idlers{t: t, proxy: proxy, open: make(map[*testmail.IMAP]string)}
	t.Cleanup(func() {
		i.mu.Lock()
		i.over = true
		for c := range i.open {
			_ = c.Close()
		}
		i.mu.Unlock()
		i.running.Wait()
	})
	return i
}

// join opens a session for each user.
func (i *idlers) join(users ...string) {
	i.t.Helper()
	for _, user := range users {
		c, err := i.start(user)
		if err != nil {
			i.t.Fatal(err)
		}
		i.running.Go(func() { i.keep(c, user) })
	}
}

func (i *idlers) start(user string) (c *testmail.IMAP, err error) {
	if c, err = openMailbox(user); err != nil {
		return nil, err
	}
	err = c.Begin("IDLE")
	node, err2 := i.proxy.Server(c.LocalAddr())
	if err = errors.Join(err, err2); err != nil {
		_ = c.Close()
		return nil, err
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.over {
		_ = c.Close()
	}
	i.open[c] = node
	return c, nil
}

func (i *idlers) keep(c *testmail.IMAP, user string) {
	for {
		_ = c.AwaitEnd() // any end counts
		i.mu.Lock()
		over := i.over
		i.ended = append(i.ended, ending{i.open[c], time.Now()})
		delete(i.open, c)
		i.mu.Unlock()
		if over {
			return
		}
		err := await.Holds(patience, pace, func() (err error) {
			c, err = i.start(user)
			return err
		})
		if err != nil {
			i.t.Errorf("%s could not open another session: %v", user, err)
			return
		}
	}
}

// endings returns the sessions that ended since the last call.
func (i *idlers) endings() []ending {
	i.mu.Lock()
	defer i.mu.Unlock()
	ended := i.ended
	i.ended = nil
	return ended
}
