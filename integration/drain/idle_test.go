package drain

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/daemons"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/integration/rig/testmail"
	"roster/proto/pause"
)

// sessions is how many sessions the drained node has.
const sessions = 200

// drainTimeout is how long sessions may continue. In the last tenth of this time, the
// agent ends the remaining ones.
const drainTimeout = 10 * time.Second

// open logs in at a node and waits there for mail.
func open(node, address, user string) (*testmail.IMAP, error) {
	s, err := testmail.Dialer{Patience: bound}.Inbox(address, user, daemons.Password)
	if err == nil {
		err = s.Begin("IDLE")
	}
	if err != nil {
		return nil, fmt.Errorf("at %s: %w", node, err)
	}
	return s, nil
}

// openAgain retries as mail programs do. If more clients connect at once than Dovecot
// has login processes, Dovecot closes connections that have not logged in.
func openAgain(node, address, user string) (i *testmail.IMAP, err error) {
	err = await.Holds(bound, time.Second/2+pause.Jitter(time.Second/2), func() (err error) {
		i, err = open(node, address, user)
		return err
	})
	return i, err
}

func TestNoIdleSessionEndsBeforeTheDeadlineOfItsDrain(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	t.Parallel()
	c := site.Enter(t, cluster.Options{Members: 1, Heartbeat: time.Second / 2})
	if c == nil {
		return
	}
	addresses := make(map[string]string)
	var nodes []cluster.Node
	for i := range 2 {
		node, dovecot := c.AddDovecot(fmt.Sprintf("box-%d", i+1))
		node.Daemons[0].Process.Apply = nil // the gate refuses new sessions
		addresses[node.ID] = net.JoinHostPort(node.Host, strconv.Itoa(dovecot.Port))
		nodes = append(nodes, node)
	}
	c.Populate(nodes...)
	file := c.File("boxes.yaml", fmt.Sprintf(`cluster: example-mail
name: boxes
policy: {drain_delay: 1s}
pools: [{name: mailbox, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: %s}]
`, drainTimeout))
	c.CLI("topology", "apply", "-f", file, "--yes").OK(t)
	c.Settled(bound, "boxes")

	all := make([]*testmail.IMAP, sessions)
	var opening sync.WaitGroup
	var users atomic.Int32
	for part := range slices.Chunk(all, sessions/10) {
		opening.Go(func() {
			for i := range part {
				var err error
				if part[i], err = openAgain("box-1", addresses["box-1"], fmt.Sprint("user", users.Add(1))); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	if opening.Wait(); t.Failed() {
		return
	}

	began := time.Now()
	var mu sync.Mutex
	var ended []time.Duration
	var clients sync.WaitGroup
	for n, session := range all {
		clients.Go(func() {
			_ = session.AwaitEnd() // any end counts
			after := time.Since(began)
			again, err := openAgain("box-2", addresses["box-2"], fmt.Sprintf("user%d", n))
			mu.Lock()
			defer mu.Unlock()
			if ended = append(ended, after); err != nil {
				t.Errorf("a client that lost its session: %v", err)
				return
			}
			_ = again.Close()
		})
	}
	waited := make(chan cluster.Result, 1)
	go func() { waited <- c.CLI("node", "drain", "box-1", "--wait") }()
	c.Until(bound, "status counts the sessions", func(s *cluster.Status) error {
		if !s.Sentences.Include("LEFT_ON_NODE", "box-1", fmt.Sprintf("imap=%d", sessions)) {
			return fmt.Errorf("%s: %v", s.State, s.Sentences)
		}
		return nil
	})
	if err := testmail.Closed(addresses["box-2"]); err == nil {
		t.Error("box-2 takes no sessions")
	}
	t.Log((<-waited).OK(t))
	clients.Wait()
	slices.Sort(ended)
	rounds := make(map[int]int)
	for _, after := range ended {
		rounds[int(after.Seconds())]++
	}
	t.Logf("%d sessions ended, the first after %v, the last after %v; by second: %v", len(ended), ended[0], ended[len(ended)-1], rounds)
	if ended[0] < drainTimeout*9/10 {
		t.Errorf("the first session ended after %v, its drain allows %v", ended[0], drainTimeout)
	}
}
