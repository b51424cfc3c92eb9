package stalwart

import (
	"bufio"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/require"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// ROSTER_CALM says for how long HAProxy is watched.
func TestTheLimitOfConnectionsStopsAClientAndNoCheckOfHAProxy(t *testing.T) {
	require.Slow(t)
	o := scenario{nodes: 10, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "unified", proxied: true}
	o.preset.Submission = true
	o.defaultLimits, o.settings = true, limitsOfTheGuide
	s, _ := o.start(t)
	if s == nil {
		return
	}
	watch, _ := time.ParseDuration(os.Getenv("ROSTER_CALM"))
	watch = max(watch, 20*time.Second)
	services := slices.Sorted(maps.Keys(ports))
	before := s.proxy.TimesDown(services...)
	reloads := s.proxy.Reloads()
	pause.For(t.Context(), watch) // nothing may happen in this time
	down := s.proxy.TimesDown(services...) - before
	t.Logf("in %s, %d servers went down %d times", watch, o.nodes*len(services), down)
	if down != 0 {
		t.Error("no server may go down")
	}
	if s.proxy.Reloads() != reloads {
		t.Error("HAProxy was reloaded, which resets its counters")
	}
	if status := s.settle("unified"); status.State != "ok" {
		t.Errorf("the state is %s: %s", status.State, status.Sentences)
	}
	client := s.Network.Host()
	await.True(t, bound, "a client reaches the limit", func() bool {
		var greetings []*bufio.Reader
		for range 12 {
			conn, err := client.Dial(front("smtp-inbound"))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = conn.Close() })
			greetings = append(greetings, bufio.NewReader(conn))
		}
		for _, greeting := range greetings {
			if _, err := greeting.ReadString('\n'); err != nil {
				return true
			}
		}
		return false
	})
}
