package drain

import (
	"fmt"
	"strings"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
)

func TestAMaintenanceWaitsForKeepsOrMovesAQueue(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	t.Parallel()
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	s := newMovers(t, network)
	const both = "cluster: example-mail\nname: both\npolicy: {drain_delay: 1s}\n" +
		"pools: [{name: senders, services: [smtp-outbound], count: 2}]\nservices: [{name: smtp-outbound, floor: 1}]\n"
	s.CLI("topology", "apply", "-f", s.File("both.yaml", both), "--yes").OK(t)
	s.serves("out-1")
	s.serves("out-2")
	recipients := s.send("later", "remote.test", 6)
	cluster.Until(t, bound, "the queue forbids a stop", func() error {
		if r := s.CLI("node", "ok-to-stop", "out-1"); r.Code != 2 {
			return fmt.Errorf("%s", r)
		}
		return nil
	})
	s.CLI("node", "ok-to-stop", "out-1", "--queue", "keep").OK(t)
	maintain := func(code, left int, args ...string) {
		t.Helper()
		r := s.CLI(append([]string{"maintenance", "run", "--nodes", "out-1", "--yes", "--bake", "1s"}, args...)...)
		t.Log(r)
		if queued := strings.Count(s.tool("out-1", "postqueue", "-j"), "\n"); r.Code != code || queued != left {
			t.Fatalf("%v: %d messages are left", args, queued)
		}
	}

	maintain(5, len(recipients), "--deadline", "2s")
	s.CLI("maintenance", "abort", "--yes").OK(t)
	s.serves("out-1")

	before, _ := s.postfix["out-1"].PID()
	maintain(0, len(recipients), "--queue", "keep")
	if after, err := s.postfix["out-1"].PID(); err != nil || after == before {
		t.Errorf("the process was %d, and is %d: %v", before, after, err)
	}

	maintain(0, 0, "--queue", "move")
	s.inbox.accept("")
	cluster.Until(t, bound, "all messages arrive", func() error { return s.inbox.missing(recipients) })
	if twice := s.inbox.twice(); len(twice) > 0 {
		t.Errorf("arrived twice: %q", twice)
	}
}
