package stalwart

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/topology"
	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/manual"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/proto/pause"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const warnStopCut = "STALWART_STOP_CUT"

// sending starts nodes that take submissions, and send them to a remote server.
func (o scenario) sending(t *testing.T) (*mailSite, *cluster.Status, *remote) {
	o.mode, o.preset.Submission, o.relays = v1.ChangeMode_CHANGE_MODE_GATE, true, true
	s, status := o.start(t)
	if s == nil {
		return nil, nil, nil
	}
	return s, status, newRemote(t)
}

func numbered(prefix string, n int) (all []string) {
	for i := range n {
		all = append(all, fmt.Sprintf("%s-%d", prefix, i))
	}
	return all
}

// keepSubmitting submits a message every second, until stop returns their subjects.
func keepSubmitting(t *testing.T) (stop func() []string) {
	var sent []string
	var running sync.WaitGroup
	done := make(chan struct{})
	running.Go(func() {
		for tick := time.Tick(time.Second); ; {
			subject := fmt.Sprint("submitted-", len(sent))
			if err := submit(netns.Hub, "zoe@example.net", subject); err != nil {
				t.Errorf("%s: %v", subject, err)
				return
			}
			sent = append(sent, subject)
			select {
			case <-done:
				return
			case <-tick:
			}
		}
	})
	stop = sync.OnceValue(func() []string { close(done); running.Wait(); return sent })
	t.Cleanup(func() { stop() })
	return stop
}

// awaitEmptyQueue waits until Stalwart has no message left. One that a stop has cut would stay for
// ten minutes, and then be sent again.
func (s *mailSite) awaitEmptyQueue() {
	s.t.Helper()
	s.UntilLoad(bound, "the queue is empty", func(l *cluster.Load) error { return l.Within("smtp-outbound", "queue", 0, 0) })
}

// maintain replaces every process.
func (s *mailSite) maintain() (output string) {
	s.t.Helper()
	run := s.Background("maintenance", "maintenance", "run", "--yes", "--bake", "2s")
	await.True(s.t, 5*bound, "the maintenance ends", func() bool { return !run.Running() })
	if code := run.ExitCode(); code != 0 {
		s.t.Fatalf("exit code %d\n%s", code, run.Output())
	}
	return run.Output()
}

// warnsOfPublishing fails the test unless a command has said that it publishes the saved settings.
func warnsOfPublishing(t *testing.T, output string) {
	t.Helper()
	words := strings.ToLower(strings.Join(strings.Fields(output), " "))
	if !strings.Contains(words, strings.ToLower(reasons.Text(reasons.New(reasons.PublishesSettings)))) {
		t.Errorf("%s is missing in:\n%s", reasons.PublishesSettings, output)
	}
}

func TestABusyNodeDrainsWithoutCuttingADelivery(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	nodes, confirmAfter := 3, 5*time.Second
	if os.Getenv("ROSTER_TEST_STALWART") != "" {
		nodes, confirmAfter = 5, 20*time.Second
	}
	s, _, far := scenario{nodes: nodes, model: "unified", purgeEvery: 4 * time.Second}.sending(t)
	if s == nil {
		return
	}
	far.confirmAfter.Store(int64(confirmAfter))
	stop := keepSubmitting(t)
	await.True(t, bound, "node-1 is in a delivery", func() bool { return far.heardFrom(s.Hosts["node-1"].Address) })

	began := time.Now()
	warnsOfPublishing(t, s.CLI("node", "drain", "node-1", "--wait", "--timeout", "2m").OK(t).Stdout)
	t.Logf("the drain took %v, with a drain_delay of %v and deliveries of %v", time.Since(began).Round(time.Second/10), drainDelay, confirmAfter)
	s.CLI("node", "undrain", "node-1").OK(t)
	s.settle("unified")

	began = time.Now()
	warnsOfPublishing(t, s.maintain())
	took, sent := time.Since(began), stop()
	t.Logf("the maintenance took %v; %d messages came from %v", took.Round(time.Second), len(sent), far.got(t, sent))
	pause.For(t.Context(), confirmAfter) // the remote server confirms the last message so late
	s.awaitEmptyQueue()
	if status := s.settle("unified"); status.Sentences.Include(reasons.AgentWarns, warnStopCut) {
		t.Errorf("a stop cut work: %v", status.Sentences)
	}
}

func TestADrainThatCutsADeliverySaysSoAndLeavesAnEvent(t *testing.T) {
	require.Slow(t)
	t.Parallel() // it waits most of the time
	s, _, far := scenario{nodes: 2, model: "unified"}.sending(t)
	if s == nil {
		return
	}
	far.confirmAfter.Store(int64(time.Hour))
	var node string
	if err := submit(netns.Hub, "zoe@example.net", "stuck"); err != nil {
		t.Fatal(err)
	}
	for id, host := range s.Hosts {
		if far.got(t, []string{"stuck"})[host.Address] > 0 {
			node = id
		}
	}
	run := s.Background("drain", "node", "drain", node, "--deadline", "5s", "--wait", "--timeout", "5m")
	cluster.Until(t, 2*bound, "the drain ends", func() error {
		if run.Running() {
			return errors.New(run.Output())
		}
		return nil
	})
	events := s.CLI("event", "list", "-o", "json").OK(t)
	if t.Log(run.Output()); !strings.Contains(run.Output(), "Warning:") || !strings.Contains(events.Stdout, warnStopCut) {
		t.Errorf("the events are %v", events)
	}
}

func TestOnlyTheSendingNodesSendWhatIsSubmittedThere(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	s, status, far := scenario{nodes: 5, model: "service-specific"}.sending(t)
	if s == nil {
		return
	}
	processes, sender := s.processes(), s.Hosts[status.Services["smtp-outbound"].Nodes[0]].Address
	s.awaitRunning("outboundMta", status.Services["smtp-outbound"].Nodes)
	subjects := numbered("submitted", 40)
	for some := range slices.Chunk(subjects, 5) {
		if err := submit(sender, "zoe@example.net", some...); err != nil {
			t.Fatal(err)
		}
	}
	if got := far.got(t, subjects); got[sender] != len(subjects) {
		t.Errorf("the sending node is %s, and the mail came from %v", sender, got)
	}

	flood, began := numbered("inbound", 100), time.Now()
	for some := range slices.Chunk(flood, 10) {
		c, err := otherServer.SMTP(net.JoinHostPort(s.Hosts[status.Services["smtp-inbound"].Nodes[0]].Address, "25"))
		if err != nil {
			t.Fatal(err)
		}
		_ = c.SetDeadline(time.Now().Add(bound))
		for _, subject := range some {
			if err == nil {
				err = transfer(c, "bob@sender.test", ben, subject)
			}
		}
		if err := errors.Join(err, c.Close()); err != nil {
			t.Fatalf("from %s on: %v", some[0], err)
		}
	}
	t.Logf("a node without smtp-outbound took %d messages in %v", len(flood), time.Since(began).Round(time.Second))
	cluster.Until(t, 3*bound, "all are in the mailbox", func() error { return arrives(ben, len(flood)) })
	if now := s.processes(); !reflect.DeepEqual(now, processes) {
		t.Errorf("mail servers were restarted: %v, before %v", now, processes)
	}
}

// awaitRunning waits until, among the hosts that run, exactly these nodes have a task in their role.
func (s *mailSite) awaitRunning(task string, nodes []string) {
	s.t.Helper()
	cluster.Until(s.t, bound, fmt.Sprint(nodes, " have ", task), func() error {
		roles, err := program.Settings{Base: "http://" + front("jmap"), Password: password}.Objects("x:ClusterRole")
		var have []string
		for node := range s.processes() {
			at := slices.IndexFunc(roles, func(r program.Object) bool {
				return r["name"] == "roster-mail-"+strings.TrimPrefix(node, "node-")+".example.test"
			})
			if at >= 0 && !strings.Contains(fmt.Sprint(roles[at]["tasks"]), task) {
				have = append(have, node)
			}
		}
		if slices.Sort(have); err != nil || !slices.Equal(have, nodes) {
			return errors.Join(err, fmt.Errorf("%v have it", have))
		}
		return nil
	})
}

// awaitIndexing waits until exactly these nodes index.
func (s *mailSite) awaitIndexing(nodes []string) {
	s.t.Helper()
	if s.servers.Is016() {
		s.awaitRunning("searchIndexing", nodes)
		return
	}
	s.awaitRunning("searchIndexing", nil)
	cluster.Until(s.t, bound, fmt.Sprint(nodes, " have an indexer"), func() error {
		if have := slices.Sorted(maps.Keys(s.processesWith(isIndexer))); !slices.Equal(have, nodes) {
			return fmt.Errorf("%v have one", have)
		}
		return nil
	})
}

// purges returns how often each node has scheduled the purge of accounts.
func (s *mailSite) purges() map[string]int {
	all := map[string]int{}
	for node := range s.Hosts {
		log, _ := os.ReadFile(filepath.Join(s.Agents[node].Data, "daemons", "stalwart", "output.log"))
		if n := strings.Count(string(log), `"purgeAccounts"`); n > 0 {
			all[node] = n
		}
	}
	return all
}

// finds delivers a message for each word, and waits until a search finds it. The balancer gives them
// to different nodes. The words are numbers, because Stalwart stems others by a language that it guesses.
func (s *mailSite) finds(words ...string) {
	s.t.Helper()
	for _, word := range words {
		began := time.Now()
		cluster.Until(s.t, bound, "a message is accepted", func() error { return deliver(cem, word) })
		cluster.Until(s.t, bound, "SEARCH finds "+word, func() error {
			c, err := openMailbox(cem)
			if err != nil {
				return err
			}
			defer func() { _ = c.Close() }()
			lines, err := c.Ask("SEARCH SUBJECT " + word)
			if !slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, "* SEARCH ") }) {
				return errors.Join(err, fmt.Errorf("it answers %q", lines))
			}
			return nil
		})
		s.t.Logf("SEARCH found %s after %v", word, time.Since(began).Round(time.Second/10))
	}
}

func TestBackgroundTasksRunWhereTheTopologySaysAndMoveWhenANodeDies(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	purgeAt := time.Now().UTC().Add(7 * time.Minute)
	s, _, _ := scenario{nodes: 5, model: "unified", tasks: true, purgeEvery: 4 * time.Second, settings: func(now program.Settings) error {
		return now.Update("x:DataRetention", "singleton", program.Object{"expungeSchedule": program.Object{"@type": "Hourly", "minute": purgeAt.Minute()}})
	}}.sending(t)
	if s == nil {
		return
	}
	all, processes := slices.Sorted(maps.Keys(s.Hosts)), s.processes()
	s.awaitRunning("taskScheduler", all) // the topology names no task
	s.finds("4001")

	s.preset.Tasks = true
	topology.AddTasks(s.like, &v1.Topology{Pools: []*v1.Pool{{Services: []string{"housekeeping", "indexing"}}}}) // they lack push
	s.adjust = func(t *v1.Topology) { t.Name, t.Policy.DownAfter = "tasks", durationpb.New(10*time.Second) }
	s.begin("unified")
	status := s.settle("tasks")
	chores := status.Services["housekeeping"].Nodes
	s.awaitRunning("taskScheduler", chores)
	s.awaitIndexing(status.Services["indexing"].Nodes)
	if status.State != "ok" {
		t.Errorf("status is %s: %v", status.State, status.Sentences)
	}
	shown := manual.Read(t, "../..", "docs/mail-servers/stalwart/daily-work.md").Section(t, "Place the tasks").Examples()[0]
	shown.Check(t, s.Shell(shown.Commands).OK(t).Stdout)
	pause.For(t.Context(), 2*time.Second) // nothing shows when the nodes have reloaded their roles
	before := s.purges()
	s.finds("4002", "4003", "4004")
	s.UntilLoad(bound, "no task waits", func(l *cluster.Load) error {
		return errors.Join(l.Within("indexing", "queue", 0, 0), l.Within("housekeeping", "queue", 0, 0))
	})
	cluster.Until(t, 3*bound, "a purge is scheduled", func() error {
		if s.purges()[chores[0]] == before[chores[0]] {
			return errors.New("not yet")
		}
		return nil
	})
	pause.For(t.Context(), 5*time.Second) // no other node may schedule one in this time
	for node, n := range s.purges() {
		if node != chores[0] && n != before[node] {
			t.Errorf("%s has scheduled a purge too", node)
		}
	}
	if now := s.processes(); !reflect.DeepEqual(now, processes) {
		t.Errorf("mail servers were restarted: %v, before %v", now, processes)
	}

	began := time.Now()
	s.Hosts[chores[0]].Crash()
	var heir []string
	s.Until(bound, "another node has housekeeping", func(now *cluster.Status) error {
		if heir = slices.DeleteFunc(now.Services["housekeeping"].Nodes, func(id string) bool { return id == chores[0] }); len(heir) != 1 {
			return fmt.Errorf("it is on %v", heir)
		}
		return nil
	})
	s.awaitRunning("taskScheduler", heir)
	t.Logf("%s has the tasks of %s after %v, with a down_after of 10s", heir[0], chores[0], time.Since(began).Round(time.Second/10))
	s.finds("4005", "4006", "4007")
}
