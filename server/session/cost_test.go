package session

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestAnIdleSessionHasTwoGoroutines(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		const sessions = 20
		for i := range sessions {
			d.agent(fmt.Sprint("n", i), "imap").set()
		}
		synctest.Wait()
		stacks := make([]byte, 8<<20)
		own := 0
		for stack := range strings.SplitSeq(string(stacks[:runtime.Stack(stacks, true)]), "\n\n") {
			if strings.Contains(stack, "session.(*Hub).") || strings.Contains(stack, "session.(*agentSession).") {
				own++
			}
		}
		if own != 2*sessions+1+spareSenders { // one follows the state for all
			t.Errorf("%d sessions have %d goroutines", sessions, own)
		}
	})
}

func TestARelayGetsOnlyTheSessionsThatChanged(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		var told uint64
		expect := func(heard, ended []string) {
			t.Helper()
			synctest.Wait()
			seen, gone, newest := d.hub.changedSessions(told)
			var nodes []string
			for _, s := range seen {
				nodes = append(nodes, s.Node)
			}
			if told = newest; !slices.Equal(slices.Sorted(slices.Values(nodes)), heard) || !slices.Equal(gone, ended) {
				t.Fatalf("heard %v, ended %v; want %v and %v", nodes, gone, heard, ended)
			}
		}
		a, b := d.agent("a", "imap"), d.agent("b", "imap")
		a.set()
		b.set()
		expect([]string{"a", "b"}, nil)
		time.Sleep(time.Second)
		expect(nil, nil)
		a.beat(1, serving("imap"))
		b.stream.cancel()
		expect([]string{"a"}, []string{"b"})
	})
}
