package drain

import (
	"fmt"
	"os/exec"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/daemons"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
)

func TestADrainSendsNoMailThatPostfixMustKeep(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	t.Parallel()
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	s := newSendersWith(t, network, 2, 25, func(id string, postfix *daemons.Instance, d *filev1.DaemonConfig) {
		d.Preset = "postfix"
		if id != "out-1" {
			return
		}
		if out, err := exec.Command("postconf", "-c", postfix.Dir, "defer_transports=smtp").CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	})
	s.inbox.accept("")
	recipients := s.drainWithQueue(3)
	s.Until(bound, "the drain says why it does not flush", func(status *cluster.Status) error {
		if !status.Sentences.Include(reasons.QueueNotFlushed, "out-1") {
			return fmt.Errorf("%v", status.Sentences)
		}
		return nil
	})
	t.Log(s.CLI("status"))
	for _, one := range recipients {
		if s.inbox.missing([]string{one}) == nil {
			t.Fatalf("out-1 has sent the message for %s", one)
		}
	}
	s.CLI("queue", "move", "out-1", "--to", "out-2").OK(t)
	s.targetDelivers(recipients)
}
