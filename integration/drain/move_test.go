package drain

import (
	"fmt"
	"net"
	"net/textproto"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/daemons"
	"roster/integration/rig/manual"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	filev1 "roster/proto/roster/file/v1"
)

// nodeQueue is what `node get` says about the only daemon of a node, and about its queue.
type nodeQueue struct {
	Daemons []struct {
		Version string
		Queue   struct {
			Messages, Deferred, Held int
			Destinations             []struct {
				LastError string `json:"last_error"`
			}
		}
	}
}

type queueMove struct {
	Progress struct {
		Held, Released int
		Compared       bool
	}
}

func (s *senders) until(node, what string, holds func(nodeQueue) bool) {
	s.t.Helper()
	cluster.Until(s.t, bound, what, func() error {
		var answer struct{ Node nodeQueue }
		if err := s.JSON(&answer, "node", "get", node); err != nil || len(answer.Node.Daemons) == 0 || !holds(answer.Node) {
			return fmt.Errorf("%+v: %w", answer.Node, err)
		}
		return nil
	})
}

// tool runs a program of Postfix for a node.
func (s *senders) tool(node, name string, args ...string) string {
	s.t.Helper()
	var out, warnings strings.Builder
	argv := s.Hosts[node].Argv(append([]string{name, "-c", s.postfix[node].Dir}, args...)...)
	cmd := exec.Command(argv[0], argv[1:]...)
	if cmd.Stderr = &warnings; name != "postsuper" { // it cannot write its log to a pipe
		cmd.Stdout = &out
	}
	if err := cmd.Run(); err != nil {
		s.t.Fatalf("%s %v: %v: %s%s", name, args, err, &out, &warnings)
	}
	return out.String()
}

// send sends a message to each of count recipients, whose addresses begin with word.
func (s *senders) send(word, domain string, count int) (recipients []string) {
	s.t.Helper()
	session, err := testmail.Greet(net.JoinHostPort(s.postfix["out-1"].Host, "25"))
	for i := 0; i < count && err == nil; i++ {
		recipients = append(recipients, fmt.Sprintf("%s%d@%s", word, i, domain))
		err = session.SendSubject(recipients[i], "queued")
	}
	if err != nil {
		s.t.Fatal(err)
	}
	_ = session.Quit()
	return recipients
}

// settings returns the names and the contents of the config files of all nodes.
func (s *senders) settings() (all string) {
	names, _ := filepath.Glob(filepath.Join(s.Dir, "out-*", "*.cf"))
	for _, name := range names {
		text, _ := os.ReadFile(name)
		all += name + "\n" + string(text)
	}
	return all
}

// newMovers returns two nodes with the preset postfix and the same name. out-1 never tries a message
// again by itself, and the server of slow.test never answers it. out-2 relays for nobody, and would
// add a copy to each new message.
func newMovers(t *testing.T, network *netns.Network) *senders {
	tarpit, err := net.Listen("tcp", net.JoinHostPort(netns.Hub, "26"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = tarpit.Close() })
	s := newSendersWith(t, network, 2, 25, func(id string, postfix *daemons.Instance, d *filev1.DaemonConfig) {
		more := "mynetworks = 127.0.0.0/8\nalways_bcc = archive@remote.test\n"
		if id == "out-1" {
			more = "queue_run_delay = 1h\nminimal_backoff_time = 1h\nmaximal_backoff_time = 1h\nsmtp_helo_timeout = 20s\n"
		}
		more = "myhostname = mail.example.test\n" + more + "transport_maps = inline:{slow.test=smtp:[" + netns.Hub + "]:26}" // no end of line
		path := filepath.Join(postfix.Dir, "main.cf")
		text, err := os.ReadFile(path)
		if err == nil {
			kept := slices.DeleteFunc(strings.SplitAfter(string(text), "\n"), func(line string) bool {
				key, _, has := strings.Cut(line, " = ")
				return has && strings.Contains(more, key+" = ")
			})
			err = os.WriteFile(path, []byte(strings.Join(kept, "")+more), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
		d.Preset = "postfix"
	})
	go func() {
		for conn, err := tarpit.Accept(); err == nil; conn, err = tarpit.Accept() {
			if from, _, _ := net.SplitHostPort(conn.RemoteAddr().String()); from == s.Hosts["out-1"].Address {
				defer conn.Close()
			} else {
				go s.inbox.serve(textproto.NewConn(conn))
			}
		}
	}()
	return s
}

func TestAQueueMovesAndADrainDeliversIt(t *testing.T) {
	require.Long(t)
	moveQueue(t, 8, 3, 0)
}

func TestAQueueMovesWhileTargetAndAgentAreKilled(t *testing.T) {
	require.Slow(t)
	moveQueue(t, 250, 50, 200)
}

// moveQueue moves messages that are deferred, held, and waiting for a slow server. With the last
// kind, it kills the target and the agent.
func moveQueue(t *testing.T, deferred, held, slow int) {
	require.Daemons(t)
	t.Parallel()
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	s, total := newMovers(t, network), deferred+held+slow
	s.topology("first", "out-1")
	s.serves("out-1")
	s.topology("both", "out-1", "out-2")
	before := s.settings()
	recipients := s.send("held", "remote.test", held)
	cluster.Until(t, bound, "messages are held", func() error {
		s.tool("out-1", "postsuper", "-h", "ALL", "deferred")
		if n := strings.Count(s.tool("out-1", "postqueue", "-j"), `"hold"`); n != held {
			return fmt.Errorf("%d are held", n)
		}
		return nil
	})
	recovered := s.send("soon", "remote.test", 2)
	recipients = slices.Concat(recipients, s.send("later", "remote.test", deferred), s.send("slow", "slow.test", slow))
	listed := time.Now()
	s.until("out-1", "the list is current", func(n nodeQueue) bool { return n.Daemons[0].Queue.Messages == total+len(recovered) })
	t.Log("the list was current after", time.Since(listed))
	if r := s.CLI("queue", "move", "out-1", "--to", "out-2"); r.Code != 1 {
		t.Errorf("a node that takes mail moved its queue: %s", r)
	}

	s.inbox.accept("soon")
	s.CLI("node", "drain", "out-1", "--deadline", "1s").OK(t)
	cluster.Until(t, bound, "the drain delivers what it can", func() error { return s.inbox.missing(recovered) })
	s.until("out-1", "the drain says what is left", func(n nodeQueue) bool {
		q := n.Daemons[0].Queue
		return n.Daemons[0].Version != "" && q.Messages >= total && q.Held == held && strings.Contains(q.Destinations[0].LastError, "come back later")
	})
	s.Until(bound, "status names the queue as the cause", func(status *cluster.Status) error {
		if !status.Sentences.Include("NODE_DRAINING", "out-1", "queue") || !status.Sentences.Include("QUEUE_LEFT", "out-1") ||
			!status.Sentences.Include("QUEUE_MAY_MOVE", "out-1") {
			return fmt.Errorf("%v", status.Sentences)
		}
		return nil
	})
	t.Log(s.CLI("queue", "list").OK(t), s.CLI("status"), s.CLI("node", "get", "out-1"))

	s.serves("out-2")
	began := time.Now()
	if slow > 0 {
		s.CLI("queue", "move", "out-1", "--to", "out-2", "--keep-held", "--timeout", "1s")
		s.killTargetAndAgent(total-held, held)
	}
	moved := s.CLI("queue", "move", "out-1", "--to", "out-2", "--keep-held").OK(t)
	t.Log(moved, time.Since(began))
	manual.Read(t, "../..", "docs/operate/queues.md").Examples()[0].Check(t, strings.ReplaceAll(moved.Stdout, "out-", "mail-"))
	if list := s.tool("out-1", "postqueue", "-j"); strings.Count(list, `"hold"`) != held || strings.Count(list, "\n") != held {
		t.Fatalf("after a move with --keep-held:\n%s", list)
	}
	var move queueMove
	if err := s.JSON(&move, "queue", "move", "out-1", "--to", "out-2"); err != nil || move.Progress.Held != held || move.Progress.Released != 0 || !move.Progress.Compared {
		t.Fatalf("a move of held messages: %+v, %v", move, err)
	}
	if list := s.tool("out-1", "postqueue", "-j"); list != "" || s.settings() != before {
		t.Fatalf("after the move:\n%s\n%s", list, s.settings())
	}
	if n := strings.Count(s.tool("out-2", "postqueue", "-j"), `"hold"`); n != held {
		t.Errorf("the target holds %d messages", n)
	}
	s.tool("out-2", "postsuper", "-H", "ALL")
	s.CLI("node", "drain", "out-1", "--wait").OK(t)
	s.inbox.accept("")
	cluster.Until(t, bound, "the target delivers everything", func() error {
		if list := s.tool("out-2", "postqueue", "-j"); list != "" {
			return fmt.Errorf("these messages are queued:\n%s", list)
		}
		return s.inbox.missing(recipients)
	})
	twice := s.inbox.twice()
	if t.Logf("%d messages, 0 lost, 0 left behind, %d twice", total, len(twice)); len(twice) > 0 || s.inbox.missing([]string{"archive@remote.test"}) == nil {
		t.Errorf("arrived twice: %q; or the target has added a copy", twice)
	}
}

// killTargetAndAgent kills all processes of out-2, and later the agent of out-1, while messages move.
func (s *senders) killTargetAndAgent(moving, held int) {
	s.t.Helper()
	moved := func(part int) {
		cluster.Until(s.t, bound, "messages move", func() error {
			left := strings.Count(s.tool("out-1", "postqueue", "-j"), "\n") - held
			switch {
			case left <= 0:
				s.t.Fatal("the move ended too early for the test")
			case left >= moving-moving*part/4:
				return fmt.Errorf("%d are left", left)
			}
			return nil
		})
	}
	moved(1)
	s.Agents["out-2"].Kill()
	s.Hosts["out-2"].Crash()
	s.Agents["out-2"].Start()
	moved(2)
	s.Agents["out-1"].Kill()
	s.Agents["out-1"].Start()
}
