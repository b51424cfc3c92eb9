package stalwart

import (
	"errors"
	"testing"
	"time"

	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

// Stalwart says goodbye only when its process stops. No drain here may need its whole hour.
func TestQuietSessionsGetAGoodbyeIfTheProcessStopsAndEndWithoutOneOtherwise(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	quietSessions(t, v1.ChangeMode_CHANGE_MODE_GATE)
}

func TestQuietSessionsGetAGoodbyeIfTheProcessIsReplaced(t *testing.T) {
	require.Slow(t)
	t.Parallel()
	quietSessions(t, v1.ChangeMode_CHANGE_MODE_OVERLAP)
}

// quietSessions takes imap from node-2, and everything from node-3.
func quietSessions(t *testing.T, mode v1.ChangeMode) {
	s, _ := scenario{nodes: 3, mode: mode, model: "unified"}.start(t)
	if s == nil {
		return
	}
	goodbyes := make(map[string]chan bool)
	for i := 0; len(goodbyes) < 3 && i < 30; i++ {
		c, err := openMailbox(ann)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		node, err := s.proxy.Server(c.LocalAddr())
		if err := errors.Join(err, c.Begin("IDLE")); err != nil {
			t.Fatal(err)
		}
		ended := make(chan bool, 1)
		goodbyes[node] = ended
		go func() { ended <- c.EndsWithGoodbye() }()
	}
	began := time.Now()
	s.ApplyAccepting(s.File("smaller.yaml", `name: smaller
policy: {drain_delay: 1s, max_moving: 100%}
services: [{name: imap, drain_idle: 2s, drain_timeout: 1h}]
pools:
  - {name: everything, services: [imap, jmap, webdav, smtp], count: 1, nodes: [node-1]}
  - {name: web, services: [jmap, webdav], count: 1, nodes: [node-2]}
`)).OK(t)
	s.Settled(bound, "smaller")
	t.Logf("the change took %v", time.Since(began).Round(time.Second))
	for node, want := range map[string]bool{"node-2": mode != v1.ChangeMode_CHANGE_MODE_GATE, "node-3": true} {
		select {
		case got := <-goodbyes[node]:
			if got != want {
				t.Errorf("goodbye on %s: %v", node, got)
			}
		case <-time.After(bound):
			t.Errorf("the session on %s is open", node)
		}
	}
	if len(goodbyes["node-1"]) > 0 {
		t.Error("the session on the node that keeps imap has ended")
	}
}
