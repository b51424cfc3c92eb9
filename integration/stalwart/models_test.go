package stalwart

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"
	"time"

	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	v1 "roster/proto/roster/v1"
)

// users returns the names of users who wait for mail.
func users(n int) []string {
	var names []string
	for i := range n {
		names = append(names, fmt.Sprintf("idle-%d@example.test", i+1))
	}
	return names
}

func TestNoClientNoticesThatFiveNodesChangeTheirModel(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	changeModels(t, 5, "", "unified", "service-specific", "paired", "weighted")
}

func TestNoClientNoticesThatNodesOf16ChangeTheirModel(t *testing.T) {
	require.Slow(t)
	changeModels(t, 5, program.V016, "unified", "service-specific", "paired", "weighted")
}

func TestNoClientNoticesAnyChangeOfTenNodes(t *testing.T) {
	require.Soak(t)
	changeModels(t, 10, "", site.Tour("unified", "service-specific", "weighted", "paired", "geographic")...)
}

// changeModels applies models one after the other to nodes with a gate, while clients
// use them.
func changeModels(t *testing.T, nodes int, as string, walk ...string) {
	waiting := users(12 + 2*len(walk))
	s, _ := scenario{nodes: nodes, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: walk[0], as: as, users: waiting, noRetries: true}.start(t)
	if s == nil {
		return
	}
	processes := s.processes()
	sessions := newIdlers(t, s.proxy)
	sessions.join(waiting[:12]...)
	work := use(t, 0)
	ids := slices.Sorted(maps.Keys(s.Hosts))
	for i, model := range walk[1:] {
		began := time.Now()
		s.begin(model)
		// Another program reloads the firewall, which deletes Roster's rules.
		s.Hosts[ids[i%nodes]].Run("nft", "flush", "ruleset")
		status := s.settle(model)
		ended := sessions.endings()
		for _, e := range ended {
			if after := e.at.Sub(began); slices.Contains(status.Services["imap"].Nodes, e.node) || after < drainTimeout*9/10 {
				t.Errorf("%s: a session on %s ended %v after the order", model, e.node, after)
			}
		}
		sessions.join(waiting[12+2*i : 14+2*i]...) // on nodes that have just begun to serve IMAP
		t.Logf("%s to %s: %v, %d sessions ended at their deadline", walk[i], model, time.Since(began).Round(time.Second/10), len(ended))
	}
	work.stop()
	if n := s.proxy.Reloads(); n > 0 {
		t.Errorf("HAProxy was reloaded %d times", n)
	}
	if now := s.processes(); !reflect.DeepEqual(now, processes) {
		t.Errorf("mail servers were restarted: %v, before %v", now, processes)
	}
}
