package drain

import (
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/daemons"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	filev1 "roster/proto/roster/file/v1"
)

func TestAQueueMovesBySMTPIfTheAgentsPortRefuses(t *testing.T) {
	require.Long(t)
	moveBehindFirewall(t, "reject with tcp reset", false)
}

func TestAQueueMovesBySMTPIfTheAgentsPortIsDropped(t *testing.T) {
	require.Long(t)
	moveBehindFirewall(t, "drop", false)
}

func TestAQueueMovesBySMTPIfTheAgentsPortFailsLater(t *testing.T) {
	require.Slow(t)
	moveBehindFirewall(t, "reject with tcp reset", true)
}

// moveBehindFirewall moves deferred messages and a held one to a node whose firewall has a verdict for
// port 7425. With later, it applies only once the port has answered about some messages.
func moveBehindFirewall(t *testing.T, verdict string, later bool) {
	require.Daemons(t)
	t.Parallel()
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	s := newSendersWith(t, network, 2, 25, func(_ string, _ *daemons.Instance, d *filev1.DaemonConfig) { d.Preset = "postfix" })
	s.topology("first", "out-1")
	s.serves("out-1")
	s.topology("both", "out-1", "out-2")
	recipients := s.send("held", "remote.test", 1)
	cluster.Until(t, bound, "a message is held", func() error {
		s.tool("out-1", "postsuper", "-h", "ALL", "deferred")
		if !strings.Contains(s.tool("out-1", "postqueue", "-j"), `"hold"`) {
			return errors.New("none is")
		}
		return nil
	})
	recipients = append(recipients, s.send("later", "remote.test", 20)...)
	s.CLI("node", "drain", "out-1").OK(t)
	s.serves("out-2")
	if r := s.CLI("node", "drain", "out-1", "--wait"); r.Code != 5 {
		t.Fatalf("held mail needs an operator: %s", r)
	}
	if later {
		verdict = "quota over 16 kbytes " + verdict
	}
	argv := s.Hosts["out-2"].Argv("nft", "table inet wall { chain in { type filter hook input priority 0; tcp dport 7425 "+verdict+"; }; }")
	if out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	var first cluster.Result
	cluster.Until(t, 5*bound, "the move ends", func() error {
		if first = s.CLI("queue", "move", "out-1", "--to", "out-2", "--timeout", "60s"); first.Code == 3 {
			return errors.New(first.String())
		}
		return nil
	})
	t.Log(first)
	if list := s.tool("out-1", "postqueue", "-j"); first.Code != 1 || strings.Count(list, "\n") != 1 || !strings.Contains(list, `"hold"`) {
		t.Fatalf("only the held message must stay:\n%s", list)
	}
	var move struct {
		Progress struct {
			UsedFallback bool `json:"used_fallback"`
		}
	}
	if err := s.JSON(&move, "queue", "move", "out-1", "--to", "out-2", "--release-held"); err != nil || !move.Progress.UsedFallback {
		t.Fatalf("%+v, %v", move, err)
	}
	s.CLI("node", "drain", "out-1", "--wait").OK(t)
	s.inbox.accept("")
	cluster.Until(t, bound, "the target delivers everything", func() error {
		if list := s.tool("out-2", "postqueue", "-j"); list != "" {
			return fmt.Errorf("these messages are queued:\n%s", list)
		}
		return s.inbox.missing(recipients)
	})
	if twice := s.inbox.twice(); len(twice) > 0 {
		t.Errorf("arrived twice: %q", twice)
	}
}
