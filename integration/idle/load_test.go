package idle

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/cluster"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/integration/rig/testmail"
	"roster/proto/pause"
	filev1 "roster/proto/roster/file/v1"
)

const elastic = `name: elastic
pools:
  - {name: mailbox, services: [imap], scale: {metric: sessions, target: 400, min: 2, max: 4, shrink_after: 30s}}
  - {name: web, services: [jmap], all: true, min: 2}
services:
  - {name: imap, floor: 2, drain_idle: 5s}
  - {name: jmap, floor: 2}
`

func TestAThousandSessionsMakeThePoolGrowAndItShrinksAfterThem(t *testing.T) {
	require.Slow(t)
	require.Daemons(t)
	require.HAProxy(t)
	c := site.Enter(t, cluster.Options{})
	if c == nil {
		return
	}
	var nodes []cluster.Node
	for i := range 5 {
		n := gatedDovecot(c, fmt.Sprintf("node-%d", i+1))
		n.Balancer = &filev1.BalancerConfig{Listen: n.Host + ":7403", Allow: []string{netns.Hub}}
		n.Services = []cluster.Service{{Name: "jmap", Port: 8080, Path: "/jmap"}}
		nodes = append(nodes, n)
	}
	c.Populate(nodes...)
	c.CLI("topology", "apply", "-f", c.File("elastic.yaml", elastic), "--yes").OK(t)
	before := readyNodes(c.Settled(bound, "elastic"))
	proxy := haproxy.Follow(t, c.Background, haproxy.AsRendered, haproxy.NoHeader, "--bind", netns.Hub)
	proxy.Await("imap", before["imap"]...)
	proxy.Await("jmap", before["jmap"]...)
	stopOperations := operate(t)

	var open []*testmail.IMAP
	connect := func(count int) (on map[string]int) {
		on = map[string]int{}
		for range count {
			s, err := login(public, accounts.User(len(open)))
			if err != nil {
				t.Fatalf("session %d: %v", len(open), err)
			}
			open = append(open, s)
			if err := s.Begin("IDLE"); err != nil {
				t.Fatal(err)
			}
			if count <= 100 { // asking HAProxy takes long
				node, err := proxy.Server(s.LocalAddr())
				if err != nil {
					t.Fatal(err)
				}
				on[node]++
			}
		}
		return on
	}
	serving := func(count int) []string {
		return readyNodes(c.Until(bound, fmt.Sprint("imap on ", count, " nodes"), func(s *cluster.Status) error {
			if s.Ready()["imap"] != count {
				return fmt.Errorf("%v: %s", s.Ready(), s.Sentences)
			}
			return nil
		}))["imap"]
	}
	connect(880) // 110 % of the target
	began := time.Now()
	connect(120)
	grown := serving(3)
	t.Logf("a third node served %.0f s after the load passed 110 %%", time.Since(began).Seconds())
	added := slices.DeleteFunc(slices.Clone(grown), func(id string) bool { return slices.Contains(before["imap"], id) })
	if len(added) != 1 || !slices.Contains(before["jmap"], added[0]) {
		t.Fatalf("from %v to %v", before, grown)
	}
	proxy.Await("imap", grown...)
	proxy.AwaitFullWeight("imap", added...)
	if on := connect(100); on[added[0]] < 90 {
		t.Errorf("100 new sessions went to %v, and %s is new", on, added[0])
	}
	for i, s := range open {
		if err := errors.Join(s.Finish("DONE"), s.Close()); err != nil {
			t.Errorf("session %d was ended: %v", i, err)
		}
	}
	began = time.Now()
	serving(2)
	t.Logf("the pool shrank %.0f s after the sessions ended", time.Since(began).Seconds())
	if after := c.Settled(bound, "elastic").Ready(); after["jmap"] != 3 {
		t.Errorf("at the end: %v", after)
	}
	stopOperations()

	var list struct{ Events []struct{ Kind string } }
	if err := c.JSON(&list, "event", "list", "--since", "1h"); err != nil {
		t.Fatal(err)
	}
	kinds := map[string]int{}
	for _, e := range list.Events {
		kinds[e.Kind]++
	}
	if kinds["pool.grows"] != 1 || kinds["pool.shrinks"] != 1 || kinds["floor.broken"] != 0 {
		t.Errorf("events: %v", kinds)
	}
}

func readyNodes(s *cluster.Status) map[string][]string {
	return map[string][]string{"imap": s.Services["imap"].Nodes, "jmap": s.Services["jmap"].Nodes}
}

// operate logs in to IMAP and asks JMAP through HAProxy, five times a second, until stop is called.
func operate(t *testing.T) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	web := &http.Client{Timeout: bound, Transport: &http.Transport{DisableKeepAlives: true}}
	var running sync.WaitGroup
	running.Go(func() {
		operations := 0
		for ; !t.Failed() && pause.For(ctx, 200*time.Millisecond); operations += 2 {
			if s, err := login(public, "ann"); err != nil {
				t.Errorf("imap: %v", err)
			} else {
				_ = s.Close()
			}
			if answer, err := web.Get("http://" + netns.Hub + "/jmap"); err != nil {
				t.Errorf("jmap: %v", err)
			} else if _ = answer.Body.Close(); answer.StatusCode >= 500 {
				t.Errorf("jmap: %s", answer.Status)
			}
		}
		t.Logf("%d operations", operations)
	})
	stop = func() { cancel(); running.Wait() }
	t.Cleanup(stop)
	return stop
}
