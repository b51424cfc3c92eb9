package whatif

import (
	"fmt"
	"sync"
	"testing"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	v1 "roster/proto/roster/v1"
)

func TestACompactClusterSurvivesTheSameOnManyGoroutines(t *testing.T) {
	together := func(losses int, examine func(int)) {
		var all sync.WaitGroup
		for i := range losses {
			all.Go(func() { examine(i) })
		}
		all.Wait()
	}
	rapid.Check(t, func(t *rapid.T) {
		c := drawCluster(t, true)
		for i, n := range c.Nodes {
			c.Nodes[i] = proto.CloneOf(n)
			host := fmt.Sprint("10.0.0.", rapid.IntRange(1, 4*len(c.Nodes)).Draw(t, "host")) // some nodes share a server
			for _, claim := range c.Nodes[i].GetClaims().GetServices() {
				claim.Endpoints = []*v1.Endpoint{{Host: host, Port: 1}}
			}
		}
		if got, want := c.Survive(SurviveOptions{Each: together}), c.survive(SurviveOptions{}); !proto.Equal(got, want) {
			t.Fatalf("got %v\nwant %v\n%s", got, want, c.print())
		}
	})
}

func TestACompactClusterStoresEqualRecordsOnce(t *testing.T) {
	c := claiming(t, "name: all\npools: [{name: mail, services: [imap], all: true}]\n", "10.0.0.1", "10.0.0.2").compact()
	a, b := c.Nodes[0], c.Nodes[1]
	if a.Claims != b.Claims || a.Reports[0] != b.Reports[0] || a.Assignments[0] != b.Assignments[0] {
		t.Errorf("not shared:\n%v\n%v", a, b)
	}
}
