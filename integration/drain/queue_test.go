package drain

import (
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"roster/integration/rig/cluster"
	"roster/integration/rig/daemons"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/integration/rig/testmail"
	filev1 "roster/proto/roster/file/v1"
)

// bound is the longest time to wait for anything, even on a busy machine.
const bound = 3 * time.Minute

const outbound = "smtp-outbound"

// senders are nodes with one outbound Postfix each. All of them send their mail to one
// inbox.
type senders struct {
	*site.Site
	t        *testing.T
	inbox    *inbox
	postfix  map[string]*daemons.Instance
	accepted int // counts the calls of fill
}

func newSenders(t *testing.T, network *netns.Network, nodes int) *senders {
	t.Helper()
	return newSendersWith(t, network, nodes, 587, func(string, *daemons.Instance, *filev1.DaemonConfig) {})
}

// newSendersWith lets adjust change each Postfix and its config before the agents start.
func newSendersWith(t *testing.T, network *netns.Network, nodes, port int, adjust func(id string, _ *daemons.Instance, _ *filev1.DaemonConfig)) *senders {
	t.Helper()
	s := &senders{
		Site: site.On(t, network, cluster.Options{Members: 1, Heartbeat: time.Second / 2}), t: t,
		inbox:   listen(t, net.JoinHostPort(netns.Hub, "25")),
		postfix: make(map[string]*daemons.Instance),
	}
	all := []cluster.Node{cluster.Builtin(t, "box", "", "", "imap")}
	for i := range nodes {
		id := fmt.Sprintf("out-%d", i+1)
		node := s.AddHost(id)
		postfix, err := daemons.Outbound(filepath.Join(s.Dir, id), id, node.Host, port, "["+netns.Hub+"]:25")
		if err != nil {
			t.Fatal(err)
		}
		config := postfix.Config()
		adjust(id, postfix, config)
		s.postfix[id] = postfix
		node.Zone, node.Daemons = id, []*filev1.DaemonConfig{config}
		all = append(all, node)
	}
	s.Populate(all...)
	return s
}

// topology applies a topology. If nodes are named, one of them serves outbound mail.
func (s *senders) topology(name string, nodes ...string) {
	s.t.Helper()
	text := "cluster: example-mail\nname: " + name + "\npolicy: {drain_delay: 1s}\npools:\n  - {name: mailbox, services: [imap], count: 1}\n"
	if len(nodes) > 0 {
		text += "  - {name: senders, services: [smtp-outbound], count: 1, nodes: [" + strings.Join(nodes, ", ") + "]}\nservices:\n  - {name: smtp-outbound, drain_timeout: 3s}\n"
	}
	s.ApplyAccepting(s.File(name+".yaml", text)).OK(s.t)
}

// serves waits until a node accepts outbound mail.
func (s *senders) serves(node string) {
	s.t.Helper()
	s.Until(bound, node+" serves "+outbound, func(status *cluster.Status) error {
		if !slices.Contains(status.Services[outbound].Nodes, node) {
			return fmt.Errorf("%s: %v", status.State, status.Sentences)
		}
		return nil
	})
}

// fill sends this many messages through a node and returns the recipients. Half of the
// addresses begin with "now", and half with "later".
func (s *senders) fill(node string, messages int) []string {
	s.t.Helper()
	s.accepted++
	var recipients []string
	for i := range messages {
		recipients = append(recipients, fmt.Sprintf("%s%d-%d@remote.test", []string{"now", "later"}[i%2], s.accepted, i))
	}
	postfix := s.postfix[node]
	var clients errgroup.Group
	for part := range slices.Chunk(recipients, max(messages/10, 1)) {
		clients.Go(func() error {
			session, err := testmail.Greet(net.JoinHostPort(postfix.Host, strconv.Itoa(postfix.Port)))
			if err != nil {
				return err
			}
			for _, r := range part {
				if err := session.SendSubject(r, "queued"); err != nil {
					return err
				}
			}
			return session.Quit()
		})
	}
	if err := clients.Wait(); err != nil {
		s.t.Fatal(err)
	}
	return recipients
}

// left waits until status and ok-to-stop report this many queued messages on a node.
func (s *senders) left(node string, messages int) {
	s.t.Helper()
	count := strconv.Itoa(messages)
	s.Until(bound, fmt.Sprintf("%d queued messages on %s are told", messages, node), func(status *cluster.Status) error {
		if !status.Sentences.Include("SERVICE_QUEUED", node, outbound, count) && !status.Sentences.Include("LEFT_ON_NODE", node, count) {
			return fmt.Errorf("status, %s: %v", status.State, status.Sentences)
		}
		var answer struct {
			OK      bool            `json:"ok"`
			Reasons cluster.Reasons `json:"reasons"`
		}
		// The exit code is not 0 if the answer is no.
		if err := s.JSON(&answer, "node", "ok-to-stop", node); err == nil || !answer.Reasons.Include("LEFT_ON_NODE", node, count) {
			return fmt.Errorf("ok-to-stop: %+v", answer)
		}
		return nil
	})
}

// delivered waits until the daemon of a node has ended. Then each recipient must have
// exactly one message.
func (s *senders) delivered(node string, recipients []string) {
	s.t.Helper()
	cluster.Until(s.t, bound, "Postfix of "+node+" ends", func() error {
		pid, err := s.postfix[node].PID()
		if err == nil && pid != 0 {
			err = fmt.Errorf("process %d runs", pid)
		}
		return err
	})
	if err := s.inbox.missing(recipients); err != nil {
		s.t.Errorf("when Postfix of %s ended: %v", node, err)
	}
	if again := s.inbox.twice(); len(again) > 0 {
		s.t.Errorf("arrived twice: %q", again)
	}
}

func TestNoQueuedMessageIsLostOrLeftBehind(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	t.Parallel()
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	s := newSenders(t, network, 2)
	s.topology("first", "out-1")
	s.serves("out-1")
	s.topology("both", "out-1", "out-2")

	recipients := s.fill("out-1", 500)
	waited := make(chan cluster.Result, 1)
	go func() { waited <- s.CLI("node", "drain", "out-1", "--reason", "new disk", "--wait") }()
	s.serves("out-2")
	s.left("out-1", 500)
	cluster.Until(t, bound, "out-1 takes no new mail", func() error {
		return testmail.Closed(net.JoinHostPort(s.postfix["out-1"].Host, "587"))
	})
	s.inbox.accept("now1")
	s.left("out-1", 250)
	s.Members[0].Kill()
	s.Agents["out-1"].Kill()
	s.Members[0].Start()
	s.Agents["out-1"].Start()
	s.left("out-1", 250)
	select {
	case r := <-waited:
		t.Errorf("drain --wait did not wait for the queue: %s", r)
	default:
	}
	s.inbox.accept("later1")
	r := (<-waited).OK(t)
	t.Logf("%s", r)
	s.delivered("out-1", recipients)
	s.CLI("node", "ok-to-stop", "out-1").OK(t)

	// The new topology does not have the service.
	recipients = s.fill("out-2", 20)
	s.topology("none")
	s.left("out-2", 20)
	s.inbox.accept("now2")
	s.inbox.accept("later2")
	s.delivered("out-2", recipients)

	// The node is removed from the cluster during its drain. Its agent finishes the
	// drain without the members.
	s.CLI("node", "undrain", "out-1").OK(t)
	s.topology("last", "out-1", "out-2")
	s.serves("out-1")
	recipients = s.fill("out-1", 20)
	s.CLI("node", "drain", "out-1").OK(t)
	s.left("out-1", 20)
	t.Log(s.CLI("node", "remove", "out-1", "--force", "--yes").OK(t))
	s.inbox.accept("now3")
	s.inbox.accept("later3")
	cluster.Until(t, bound, "all of them arrive", func() error { return s.inbox.missing(recipients) })
}
