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

func TestNoMessageMovesWhileTheAgentsPortRefuses(t *testing.T) {
	require.Long(t)
	moveBehindFirewall(t, "reject with tcp reset")
}

func TestNoMessageMovesWhileTheAgentsPortIsDropped(t *testing.T) {
	require.Long(t)
	moveBehindFirewall(t, "drop")
}

// moveBehindFirewall moves deferred messages to a node whose firewall has a verdict for port 7425. That
// node would relay them at its SMTP port. The move must fail, and work once the port is open.
func moveBehindFirewall(t *testing.T, verdict string) {
	require.Daemons(t)
	t.Parallel()
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	s := newSendersWith(t, network, 2, 25, func(_ string, _ *daemons.Instance, d *filev1.DaemonConfig) { d.Preset = "postfix" })
	recipients := s.drainWithQueue(5)
	s.nft("out-2", "table inet wall { chain in { type filter hook input priority 0; tcp dport 7425 "+verdict+"; }; }")
	refused := s.CLI("queue", "move", "out-1", "--to", "out-2", "--timeout", bound.String())
	if refused.Code != 1 || !strings.Contains(refused.Stderr, ":7425") {
		t.Fatalf("the move must fail, and name the port: %s", refused)
	}
	t.Log(refused)
	if list := s.tool("out-2", "postqueue", "-j"); list != "" {
		t.Fatalf("the target has messages:\n%s", list)
	}
	s.nft("out-2", "delete table inet wall")
	s.CLI("queue", "move", "out-1", "--to", "out-2").OK(t)
	s.targetDelivers(recipients)
}

func TestAQueueMovesToAnSMTPPortOnlyWithBothFlags(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	t.Parallel()
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	s := newSendersWith(t, network, 2, 25, func(id string, _ *daemons.Instance, d *filev1.DaemonConfig) {
		if id == "out-1" { // the other agent does not know that its daemon is a Postfix
			d.Preset = "postfix"
		}
	})
	recipients := s.drainWithQueue(5)
	move := []string{"queue", "move", "out-1", "--to", "out-2"}
	for _, flag := range []string{"--release-held", "--allow-other-tls", "--allow-other-transport"} {
		if r := s.CLI(append(move, flag)...); r.Code != 1 || s.tool("out-2", "postqueue", "-j") != "" {
			t.Fatalf("with %s: %s", flag, r)
		}
	}
	s.CLI(append(move, "--allow-other-tls", "--allow-other-transport")...).OK(t)
	s.targetDelivers(recipients)
}

func TestNoMessageMovesToAPostfixThatHasNotLoadedItsConfig(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	t.Parallel()
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	s := newSendersWith(t, network, 2, 25, func(_ string, _ *daemons.Instance, d *filev1.DaemonConfig) { d.Preset = "postfix" })
	recipients := s.drainWithQueue(2)
	awaitChange := func(changed bool) {
		cluster.Until(t, bound, "the agent has looked at the config", func() error {
			if out := s.CLI("node", "get", "out-2", "-o", "json").Stdout; strings.Contains(out, `main.cf"`) != changed {
				return errors.New(out)
			}
			return nil
		})
	}
	s.tool("out-2", "postconf", "smtp_helo_timeout=299s")
	awaitChange(true)
	if r := s.CLI("queue", "move", "out-1", "--to", "out-2"); r.Code != 1 || !strings.Contains(r.Stderr, "reload") || s.tool("out-2", "postqueue", "-j") != "" {
		t.Fatalf("the move must fail, and name the fix: %s", r)
	}
	s.tool("out-2", "postfix", "reload")
	awaitChange(false)
	s.CLI("queue", "move", "out-1", "--to", "out-2").OK(t)
	s.targetDelivers(recipients)
}

// drainWithQueue gives out-1 messages that their receiver defers, and drains it until out-2 has taken over.
func (s *senders) drainWithQueue(messages int) (recipients []string) {
	s.t.Helper()
	s.topology("first", "out-1")
	s.serves("out-1")
	s.topology("both", "out-1", "out-2")
	recipients = s.send("later", "remote.test", messages)
	s.CLI("node", "drain", "out-1").OK(s.t)
	s.serves("out-2")
	s.Until(bound, "the drain waits for the queue", func(status *cluster.Status) error {
		if !status.Sentences.Include("QUEUE_MAY_MOVE", "out-1") {
			return fmt.Errorf("%v", status.Sentences)
		}
		return nil
	})
	return recipients
}

// targetDelivers waits until out-1 is drained, and out-2 has delivered each message once.
func (s *senders) targetDelivers(recipients []string) {
	s.t.Helper()
	s.CLI("node", "drain", "out-1", "--wait").OK(s.t)
	s.inbox.accept("")
	cluster.Until(s.t, bound, "the target delivers everything", func() error {
		if list := s.tool("out-2", "postqueue", "-j"); list != "" {
			return fmt.Errorf("these messages are queued:\n%s", list)
		}
		return s.inbox.missing(recipients)
	})
	if twice := s.inbox.twice(); len(twice) > 0 {
		s.t.Errorf("arrived twice: %q", twice)
	}
}

func (s *senders) nft(node, command string) {
	s.t.Helper()
	argv := s.Hosts[node].Argv("nft", command)
	if out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
		s.t.Fatalf("%v: %s", err, out)
	}
}
