package stalwart

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/haproxy"
)

// idlers are mail programs that wait for mail. If a session ends, its program opens
// another one.
type idlers struct {
	t     *testing.T
	proxy *haproxy.Proxy

	running sync.WaitGroup

	mu    sync.Mutex
	ended []ending
	open  map[*imapClient]string // the node of each session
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
	i := &idlers{t: t, proxy: proxy, open: make(map[*imapClient]string)}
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

func (i *idlers) start(user string) (c *imapClient, err error) {
	if c, err = openMailbox(user); err != nil {
		return nil, err
	}
	_, err = fmt.Fprint(c, "b IDLE\r\n")
	if err == nil {
		_, err = c.until("+ ")
	}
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

func (i *idlers) keep(c *imapClient, user string) {
	for {
		_, _ = io.Copy(io.Discard, c.in) // changes of the mailbox, until the session ends
		_ = c.Close()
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
