package stalwart

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// pushSite is a cluster whose users have subscribed to push.
type pushSite struct {
	*mailSite
	phones *program.Phones
	// users have accounts in both shards, since Stalwart numbers them in a row.
	users []string
	sent  int
}

func newPushSite(t *testing.T, network *netns.Network, nodes int, as string) *pushSite {
	t.Helper()
	const name = "push.example.test"
	s := &pushSite{phones: program.NewPhones(t, name, netns.Hub), users: []string{ann, ben, cem, dora}}
	hosts := filepath.Join(t.TempDir(), "hosts")
	if err := os.WriteFile(hosts, []byte("127.0.0.1 localhost\n"+netns.Hub+" "+name+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	// The test has its own mounts, so this machine's files stay as they are. Each agent copies the mounts at its start.
	for file, own := range map[string]string{"/etc/hosts": hosts, "/etc/ssl/certs/ca-certificates.crt": s.phones.Authority} {
		if out, err := exec.Command("mount", "--bind", own, file).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	s.mailSite = newMailSite(t, network, scenario{nodes: nodes, mode: v1.ChangeMode_CHANGE_MODE_GATE, as: as})
	if s.servers.Real() && !s.servers.Is016() {
		t.Skip("Stalwart 1.x pushes only to public addresses, and the phones of this test have a private one")
	}
	return s
}

// listPush adds the service to the config of each agent.
func (s *pushSite) listPush() {
	s.t.Helper()
	for _, a := range s.Agents {
		text, err := os.ReadFile(a.Config)
		lines := strings.SplitAfter(string(text), "\n")
		at := slices.IndexFunc(lines, func(line string) bool { return strings.Contains(line, "smtp-outbound") })
		lines = slices.Insert(lines, at, strings.Replace(lines[at], "smtp-outbound", "push", 1))
		if err := errors.Join(err, os.WriteFile(a.Config, []byte(strings.Join(lines, "")), 0o600)); err != nil {
			s.t.Fatal(err)
		}
		a.Stop()
		a.Start()
	}
	for node := range s.Agents {
		cluster.Until(s.t, bound, node+" has registered again", func() error {
			var got struct {
				Node struct {
					State  string
					Claims struct{ Services []struct{ Name string } }
				}
			}
			if err := s.JSON(&got, "node", "get", node); err != nil || got.Node.State != "up" || !strings.Contains(fmt.Sprint(got), "push") {
				return fmt.Errorf("%+v (%w)", got, err)
			}
			return nil
		})
	}
}

// apply gives all nodes all mail services, and adds pools.
func (s *pushSite) apply(name, pools string) *cluster.Status {
	s.t.Helper()
	text := "name: " + name + "\npolicy: {drain_delay: 2s, max_moving: 50%}\npools:\n  - {name: mail, services: [imap, jmap, webdav, smtp], all: true}\n" + pools
	s.ApplyAccepting(s.File(name+".yaml", text)).OK(s.t)
	return s.settle(name)
}

const pushPool = "  - {name: push, services: [push], count: 1, shared: true}\n"

func (s *pushSite) subscribe() {
	s.t.Helper()
	err := s.servers.addUsers(s.users...)
	for _, user := range s.users {
		err = errors.Join(err, s.phones.Subscribe("http://"+front("jmap"), user, password))
	}
	if err != nil {
		s.t.Fatal(err)
	}
	time.Sleep(2 * time.Second) // nothing shows when the other processes have loaded the last one
}

// pushes gives each user one message, and returns the senders of their pushes.
func (s *pushSite) pushes() map[string][]string {
	s.t.Helper()
	got, err := s.phones.After(patience, s.users, func(user string) error {
		s.sent++
		return deliver(user, fmt.Sprint("push-", s.sent))
	})
	if err != nil {
		s.t.Fatal(err)
	}
	return got
}

// expectOnce waits until one node has the service and status is silent about push. Each user must
// then get one push from that node, which it returns.
func (s *pushSite) expectOnce(when, not string) string {
	s.t.Helper()
	began := time.Now()
	node := s.Until(bound, when+", one node sends push", func(now *cluster.Status) error {
		has := now.Services["push"]
		if has.Ready != 1 || len(has.Nodes) != 1 || has.Nodes[0] == not || now.Sentences.Include(reasons.PushRepeated) || now.Sentences.Include(reasons.PushMissing) {
			return fmt.Errorf("push is on %v: %s", has.Nodes, now.Sentences)
		}
		return nil
	}).Services["push"].Nodes[0]
	s.t.Logf("%s, %s had push after %v", when, node, time.Since(began).Round(100*time.Millisecond))
	s.expectFrom(when, node)
	return node
}

// expectFrom waits until only one node has senders, and checks that it sends each push once.
func (s *pushSite) expectFrom(when, node string) {
	s.t.Helper()
	s.Until(bound, when+", only "+node+" has senders", func(*cluster.Status) error {
		for other, all := range s.processes() {
			if (other == node) != (len(all) > 1) {
				return fmt.Errorf("%s has the processes %v", other, all)
			}
		}
		return nil
	})
	want := map[string][]string{}
	for _, user := range s.users {
		want[user] = []string{s.Hosts[node].Address}
	}
	if got := s.pushes(); !reflect.DeepEqual(got, want) {
		s.t.Fatalf("%s, pushes came from %v, want %v", when, got, want)
	}
}

// keeps checks that the processes of before still run.
func (s *pushSite) keeps(when string, before map[string][]int) {
	s.t.Helper()
	now := s.processes()
	for node, old := range before {
		if !slices.Contains(now[node], slices.Min(old)) {
			s.t.Errorf("%s, %s has the processes %v, and had %v", when, node, now[node], old)
		}
	}
}

func TestEachPushArrivesOnceAlsoAfterItsNodeIsLost(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	s := newPushSite(t, network, 5, "")
	s.listPush()
	s.apply("once", pushPool)
	s.subscribe()
	first := s.expectOnce("at first", "")

	if got := s.purges(); len(got) > 0 && !s.servers.Real() {
		t.Fatalf("the crash could cut one of the purges %v, and the drain would wait for it", got)
	}
	before := s.processes()
	delete(before, first)
	s.Hosts[first].Crash()
	second := s.expectOnce("after the loss", first)

	s.Agents[first].Start()
	s.expectFrom("beside its stand-in", first)
	s.settle("once")
	third := s.expectOnce("after the return", "")
	s.CLI("node", "drain", third, "--wait").OK(t)
	s.expectOnce("after a drain", third)
	delete(before, third)
	s.keeps("after push has moved from "+second, before)
}

func TestASickNodeLeavesPushToItsStandIn(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	s := newPushSite(t, network, 3, "")
	s.listPush()
	s.apply("once", pushPool)
	s.subscribe()
	sick := s.expectOnce("at first", "")
	fix := s.cutDatabase(1 + slices.IndexFunc(s.like, func(n *v1.Node) bool { return n.GetId() == sick }))
	s.Until(bound, "status says when the stand-in starts", func(now *cluster.Status) error {
		if !now.Sentences.Include(reasons.RepairWaits) {
			return fmt.Errorf("%s", now.Sentences)
		}
		return nil
	})
	s.expectOnce("beside the sick node", sick)
	fix()
	s.expectFrom("after its recovery", sick)
}
