package stalwart

import (
	"bufio"
	"os"
	"testing"
	"time"

	"roster/integration/await"
	"roster/integration/require"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// ROSTER_CALM says for how long HAProxy is watched.
func TestTheLimitOfConnectionsStopsAClientAndNoCheckOfHAProxy(t *testing.T) {
	require.Slow(t)
	o := scenario{nodes: 10, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "unified", as: "0.16", proxied: true}
	o.preset.Submission = true
	s, _ := o.start(t)
	if s == nil {
		return
	}
	watch, _ := time.ParseDuration(os.Getenv("ROSTER_CALM"))
	before := s.proxy.TimesDown("smtp-inbound", "submission")
	pause.For(t.Context(), max(watch, 20*time.Second))
	if n := s.proxy.TimesDown("smtp-inbound", "submission") - before; n > 0 {
		t.Errorf("servers went down %d times", n)
	}
	client := s.network.Host()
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
