package drain

import (
	"encoding/json"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/daemons"
	"roster/integration/rig/manual"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
)

// newSendersWithMembers returns three hosts. Each has a Postfix and a member.
func newSendersWithMembers(t *testing.T, network *netns.Network) *senders {
	s := &senders{t: t, inbox: listen(t, net.JoinHostPort(netns.Hub, "25")), postfix: map[string]*daemons.Instance{}}
	hosts, options := map[string]*netns.Host{}, cluster.Options{Heartbeat: time.Second / 2}
	ids := []string{"out-1", "out-2", "out-3"}
	for _, id := range ids {
		hosts[id] = network.Host()
		t.Cleanup(hosts[id].Crash)
		options.Places = append(options.Places, cluster.Place{Host: hosts[id].Address, Within: hosts[id].Argv})
	}
	s.Site = site.On(t, network, options)
	s.Hosts = hosts
	var nodes []cluster.Node
	for _, id := range ids {
		postfix, err := daemons.Outbound(filepath.Join(s.Dir, id), id, hosts[id].Address, 25, "["+netns.Hub+"]:25")
		if err != nil {
			t.Fatal(err)
		}
		config := postfix.Config()
		config.Preset, s.postfix[id] = "postfix", postfix
		nodes = append(nodes, cluster.Node{ID: id, Zone: id, Host: hosts[id].Address, Within: hosts[id].Argv, Daemons: []*filev1.DaemonConfig{config}})
	}
	s.Populate(nodes...)
	s.Apply("all", s.File("all.yaml", "cluster: example-mail\nname: all\npolicy: {drain_delay: 1s}\n"+
		"pools: [{name: senders, services: [smtp-outbound], all: true}]\nservices: [{name: smtp-outbound, floor: 1}]\n"))
	return s
}

// queue returns how many messages the Postfix of a node has, and how many of them are held.
func (s *senders) queue(node string) (all, held int) {
	list := s.tool(node, "postqueue", "-j")
	return strings.Count(list, "\n"), strings.Count(list, `"hold"`)
}

// retireFails runs the command for a node, and checks its exit code and a reason in its JSON.
func (s *senders) retireFails(node string, code int, reason string) {
	s.t.Helper()
	r := s.CLI("node", "remove", node, "--drain", "--yes", "-o", "json")
	if s.t.Log(r); r.Code != code || !strings.Contains(r.Stdout+r.Stderr, `"`+reason+`"`) {
		s.t.Fatalf("want the exit code %d, and %s", code, reason)
	}
}

func (s *senders) isDrained(node string) bool {
	var answer struct {
		Node struct{ Settings struct{ Drain any } }
	}
	if err := s.JSON(&answer, "node", "get", node); err != nil {
		s.t.Fatal(err)
	}
	return answer.Node.Settings.Drain != nil
}

func (s *senders) hasLeft(nodes, members int) {
	s.t.Helper()
	s.Until(bound, "the nodes and members that are left", func(status *cluster.Status) error {
		if len(status.Nodes) != nodes || len(status.Members) != members {
			return fmt.Errorf("%d nodes and %d members", len(status.Nodes), len(status.Members))
		}
		return nil
	})
}

func TestOneCommandRetiresAHostWithItsQueueAndItsMember(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	t.Parallel()
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	s := newSendersWithMembers(t, network)
	const held = 2
	s.send("held", "remote.test", held)
	cluster.Until(t, bound, "messages are held", func() error {
		s.tool("out-1", "postsuper", "-h", "ALL", "deferred")
		if _, got := s.queue("out-1"); got != held {
			return fmt.Errorf("%d are held", got)
		}
		return nil
	})
	deferred := s.send("later", "remote.test", 6)

	t.Log("the quorum needs the host while another member is away")
	s.Members[2].Stop()
	s.retireFails("out-1", 1, reasons.QuorumNeedsMember)
	if s.isDrained("out-1") {
		t.Fatal("a refused command has drained the node")
	}
	s.Members[2].Start()
	s.Order(bound, "node", "ok-to-stop", "out-1", "--queue", "keep")

	t.Log("no node takes the mail")
	var freezes []string
	for _, id := range []string{"out-2", "out-3"} {
		var answer struct{ Freeze struct{ ID string } }
		if err := s.JSON(&answer, "freeze", "--scope", "node:"+id, "--for", "1h", "--reason", "test"); err != nil {
			t.Fatal(err)
		}
		freezes = append(freezes, answer.Freeze.ID)
	}
	interrupted := s.Background("retire", "node", "remove", "out-1", "--drain", "--yes", "--deadline", "2s")
	await.True(t, bound, "the drain begins", func() bool { return s.isDrained("out-1") })
	interrupted.Signal(syscall.SIGINT)
	if !interrupted.Ended() || interrupted.ExitCode() == 0 {
		t.Fatalf("after Ctrl-C: %s", interrupted.Output())
	}
	s.retireFails("out-1", 5, reasons.QueueLeft)
	s.hasLeft(3, 3)
	for _, id := range freezes {
		s.CLI("unfreeze", id).OK(t)
	}

	t.Log("the same command continues, and the host has the leader")
	s.Order(bound, "member", "transfer", "member-1")
	began := time.Now()
	done := s.CLI("node", "remove", "out-1", "--drain", "--yes").OK(t)
	t.Log(done, time.Since(began))
	for _, example := range manual.Read(t, "../..", "docs/operate/maintenance.md").Section(t, "Retire a host").Examples() {
		example.Check(t, strings.ReplaceAll(done.Stdout, "out-1", "mail-3"))
	}
	s.hasLeft(2, 2)
	if left, _ := s.queue("out-1"); left > 0 {
		t.Errorf("the removed host has %d messages", left)
	}

	t.Log("the next host passes all on, and the last one stays")
	var removed struct {
		Node    string
		Members []string
	}
	second := s.CLI("node", "remove", "out-2", "--drain", "--yes", "-o", "json").OK(t)
	if err := json.Unmarshal([]byte(second.Stdout), &removed); err != nil || removed.Node != "out-2" || !slices.Equal(removed.Members, []string{"member-2"}) {
		t.Errorf("%v: %s", err, second)
	}
	s.retireFails("out-3", 1, reasons.QuorumNeedsMember)
	s.hasLeft(1, 1)

	s.inbox.accept("")
	s.tool("out-3", "postqueue", "-f")
	cluster.Until(t, bound, "all messages arrive", func() error { return s.inbox.missing(deferred) })
	if _, got := s.queue("out-3"); got != held || len(s.inbox.twice()) > 0 {
		t.Errorf("%d messages are held, and these arrived twice: %q", got, s.inbox.twice())
	}
}
