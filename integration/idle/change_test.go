package idle

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/integration/rig/testmail"
	filev1 "roster/proto/roster/file/v1"
)

var public = net.JoinHostPort(netns.Hub, "143")

// programs are mail programs in IDLE. Each opens a new session when its session ends.
type programs struct {
	proxy   *haproxy.Proxy
	running sync.WaitGroup

	mu sync.Mutex
	// visits has the nodes of each user's sessions, in order. rude counts ends without a goodbye.
	visits map[string][]string
	rude   int
	open   map[string]*testmail.IMAP
	over   bool
}

func (p *programs) connect(user string) (*testmail.IMAP, error) {
	s, err := login(public, user)
	if err != nil {
		return nil, err
	}
	node, err := p.proxy.Server(s.LocalAddr())
	if err = errors.Join(err, s.Begin("IDLE")); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.visits[user], p.open[user] = append(p.visits[user], node), s; p.over {
		_ = s.Close()
	}
	return s, nil
}

func (p *programs) keep(t *testing.T, user string, s *testmail.IMAP) {
	for {
		goodbye := s.EndsWithGoodbye()
		p.mu.Lock()
		over := p.over
		if !over && !goodbye {
			p.rude++
		}
		p.mu.Unlock()
		if over {
			return
		}
		var err error
		if s, err = p.connect(user); err != nil {
			t.Errorf("%s could not open another session: %v", user, err)
			return
		}
	}
}

func (p *programs) stop() {
	p.mu.Lock()
	p.over = true
	for _, s := range p.open {
		_ = s.Close()
	}
	p.mu.Unlock()
	p.running.Wait()
}

// All times are the defaults, and both topologies are the presets.
func TestFromUnifiedToServiceSpecificFewSessionsMoveTwice(t *testing.T) {
	require.Slow(t)
	require.Daemons(t)
	require.HAProxy(t)
	c := site.Enter(t, cluster.Options{})
	if c == nil {
		return
	}
	const sessions, uploadSeconds = 200, 60
	var nodes []cluster.Node
	var ids []string
	for i := range 10 {
		ids = append(ids, fmt.Sprintf("node-%d", i+1))
		n := gatedDovecot(c, ids[i])
		n.Balancer = &filev1.BalancerConfig{Listen: n.Host + ":7403", Allow: []string{netns.Hub}}
		n.Services = []cluster.Service{
			{Name: "jmap", Port: 8080, Path: "/jmap"}, {Name: "webdav", Port: 8081, Path: "/dav"}, {Name: "smtp-inbound", Port: 25}, {Name: "smtp-outbound", Port: 2525},
		}
		nodes = append(nodes, n)
	}
	c.Populate(nodes...)
	preset := func(model string) string {
		return c.File(model+".yaml", cluster.Run(t, "topology", "preset", model, "--nodes", "10").OK(t).Stdout)
	}
	c.CLI("topology", "apply", "-f", preset("unified"), "--yes").OK(t)
	c.Settled(bound, "unified")
	proxy := haproxy.Follow(t, c.Background, haproxy.AsRendered, haproxy.NoHeader, "--allow-plain-passwords", "--bind", netns.Hub)
	proxy.Await("imap", ids...)
	proxy.AwaitFullWeight("imap", ids...)

	p := &programs{proxy: proxy, visits: map[string][]string{}, open: map[string]*testmail.IMAP{}}
	defer p.stop()
	for i := range sessions {
		user := fmt.Sprintf("user%d", i)
		s, err := p.connect(user)
		if err != nil {
			t.Fatal(err)
		}
		p.running.Go(func() { p.keep(t, user, s) })
	}

	next := preset("service-specific")
	first, stay := imapMoves(t, c.Cluster, next)
	uploader, at := sessionOn(t, proxy, first)
	message := append([]byte("Subject: slow\r\n\r\n"), bytes.Repeat([]byte("a line of the attachment\r\n"), 40_000)...)
	uploaded := make(chan error, 1)
	go func() { uploaded <- upload(uploader, message, uploadSeconds) }()
	began := time.Now()
	c.ApplyAccepting(next).OK(t)
	c.Settled(15*time.Minute, "service-specific")
	took := time.Since(began)
	if err := <-uploaded; err != nil {
		t.Errorf("the upload on %s: %v", at, err)
	}
	if !uploader.EndsWithGoodbye() {
		t.Error("the session of the upload ended without a goodbye")
	}
	files, _ := filepath.Glob(filepath.Join(c.Dir, at, "mail", "ann", "[cn][ue][rw]", "*"))
	if len(files) != 1 {
		t.Fatalf("the mailbox of the upload has the files %v", files)
	}
	if stored, err := os.ReadFile(files[0]); err != nil || !bytes.Equal(stored, bytes.ReplaceAll(message, []byte("\r"), nil)) {
		t.Errorf("the upload is not whole: %d bytes, %v", len(stored), err)
	}

	cluster.Until(t, bound, "all sessions are on nodes that stay", func() error {
		p.mu.Lock()
		defer p.mu.Unlock()
		for user, visits := range p.visits {
			if !slices.Contains(stay, visits[len(visits)-1]) {
				return fmt.Errorf("%s: %v", user, visits)
			}
		}
		return nil
	})
	p.stop()
	moved, cuts, arrivals := 0, 0, map[string]int{}
	for user, visits := range p.visits {
		if cuts += len(visits) - 1; !slices.Contains(stay, visits[0]) {
			moved++
		} else if len(visits) > 1 {
			t.Errorf("%s was cut on a node that keeps imap: %v", user, visits)
		}
		for _, node := range visits[1:] {
			arrivals[node]++
		}
	}
	t.Logf("the change took %v; %d of %d sessions had to move, and were cut %d times (%.2f each), %d times without BYE; %v stay; new sessions by node: %v; %d reloads",
		took.Round(time.Second), moved, sessions, cuts, float64(cuts)/float64(moved), p.rude, stay, arrivals, proxy.Reloads())
	if p.rude > 0 || cuts*4 > moved*5 {
		t.Errorf("%d ends without a goodbye; %d cuts for %d sessions", p.rude, cuts, moved)
	}
}

// imapMoves returns the nodes whose imap a plan drains first, and those that keep it.
func imapMoves(t *testing.T, c *cluster.Cluster, file string) (first, stay []string) {
	type place struct{ Service, Pool, Node, Action string }
	var answer struct {
		Plan struct {
			Waves       []struct{ Moves []place }
			Slots       []place
			MaxDuration json.RawMessage `json:"max_duration"`
			Expected    json.RawMessage `json:"expected_duration"`
		}
	}
	if err := c.JSON(&answer, "topology", "plan", "-f", file); err != nil {
		t.Fatal(err)
	}
	for _, wave := range answer.Plan.Waves {
		earlier := len(first) > 0
		for _, m := range wave.Moves {
			if !earlier && m.Service == "imap" && m.Action == "drain" {
				first = append(first, m.Node)
			}
		}
	}
	for _, slot := range answer.Plan.Slots {
		if slot.Pool == "imap" {
			stay = append(stay, slot.Node)
		}
	}
	t.Logf("the plan has %d waves, takes about %s and at most %s, and drains imap first on %v", len(answer.Plan.Waves), answer.Plan.Expected, answer.Plan.MaxDuration, first)
	return first, stay
}

// sessionOn returns a session through HAProxy that is on one of the nodes, and its node.
func sessionOn(t *testing.T, proxy *haproxy.Proxy, nodes []string) (s *testmail.IMAP, node string) {
	for i := 0; !slices.Contains(nodes, node); i++ {
		var err error
		if s, err = login(public, "ann"); err == nil {
			node, err = proxy.Server(s.LocalAddr())
		}
		if err != nil || i > 100 {
			t.Fatalf("no session on %v: %v", nodes, err)
		}
		if !slices.Contains(nodes, node) {
			_ = s.Close()
		}
	}
	return s, node
}
