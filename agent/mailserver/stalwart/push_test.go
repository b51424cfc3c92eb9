package stalwart_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"google.golang.org/protobuf/proto"

	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	"roster/agent/host/procfs"
	"roster/agent/mailserver/stalwart"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

var withPush = daemon.Set{"imap": daemon.Open, "push": daemon.Open}

// pushNode is like imapNode, and lists the service push, which the topology places.
func pushNode(t *testing.T) (n *node, web int) {
	n, web = imapNode(t, func(s settings) {
		s.users("boss", "ann", "ben")
		s.update("x:Coordinator", program.Object{"@type": "Redis", "url": s.redis})
	})
	n.spec.Services, n.spec.Placed = append(n.spec.Services, claim("push")), func(string) bool { return true }
	return n, web
}

// senders returns the node's processes for push.
func (n *node) senders() []procfs.ID { return n.extras("push-") }

// extras returns the processes that run in the node's folders whose names begin with a text.
func (n *node) extras(folder string) []procfs.ID {
	return slices.DeleteFunc(procfs.All(), func(id procfs.ID) bool {
		dir, _ := os.Readlink(fmt.Sprintf("/proc/%d/cwd", id.PID))
		return !strings.HasPrefix(dir, filepath.Join(n.spec.Dir, folder))
	})
}

// follow calls Set as the agent does, until the node sends for these shards.
func (n *node) follow(d *stalwart.Driver, want daemon.Set, shards *v1.PushShards) daemon.Observation {
	n.Helper()
	n.set(d, want)
	var o daemon.Observation
	n.eventually(fmt.Sprint("the shards are ", shards), func() error {
		if o = n.observe(d); o.Unfinished {
			n.set(d, want)
		}
		if o.Unfinished || !proto.Equal(o.Push, shards) || o.Services["push"].Mode != want["push"] {
			return fmt.Errorf("observed %+v", o)
		}
		return nil
	})
	return o
}

var bothShards, noShards = &v1.PushShards{Total: 2, Shards: []uint32{1, 2}}, &v1.PushShards{Total: 2}

func TestPushMovesWithoutANewServingProcess(t *testing.T) {
	require.Real(t)
	n, _ := pushNode(t)
	placed := true
	n.spec.Placed = func(string) bool { return placed }
	d := n.driver()
	pid := n.follow(d, imapOpen, noShards).PID
	n.follow(d, withPush, bothShards)
	listening, err := sockets.At(sockets.Listening, n.spec.Endpoints(nil))
	senders := n.senders()
	if err != nil || len(senders) != 2 || sockets.Held(senders[0].PID, listening) || sockets.Held(senders[1].PID, listening) {
		t.Fatalf("the senders are %v, and none may listen (%v)", senders, err)
	}

	if err := errors.Join(senders[0].Signal(syscall.SIGKILL), senders[0].Wait(t.Context())); err != nil {
		t.Fatal(err)
	}
	if o := n.observe(d); o.Services["push"].Mode == daemon.Open || len(o.Push.GetShards()) != 1 {
		t.Errorf("without one sender: %+v", o)
	}
	n.follow(d, withPush, bothShards)
	n.follow(d, daemon.Set{"imap": daemon.Open, "push": daemon.Closed}, noShards)
	n.follow(d, imapOpen, noShards)

	if placed = false; !n.observe(d).Unfinished {
		t.Error("no node has the service, and the driver has nothing to do")
	}
	if o := n.follow(d, imapOpen, bothShards); o.PID != pid {
		t.Errorf("process %d serves, and %d did", o.PID, pid)
	}
}

func TestAStoppedSenderIsReplaced(t *testing.T) {
	require.Real(t)
	n, _ := pushNode(t)
	d := n.driver()
	n.follow(d, withPush, bothShards)
	sender := n.senders()[0]
	if err := sender.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	n.eventually("one shard is missing", func() error {
		if o := n.observe(d); o.Services["push"].Mode == daemon.Open || len(o.Push.GetShards()) != 1 {
			return fmt.Errorf("observed %+v", o)
		}
		return nil
	})
	n.follow(d, withPush, bothShards)
}

func TestARenamedDaemonKeepsItsSenders(t *testing.T) {
	require.Real(t)
	n, _ := pushNode(t)
	earlier := n.open()
	n.follow(earlier, withPush, bothShards)
	before := n.senders()
	_ = earlier.Close()
	n.spec.Name, n.spec.Dir = "renamed", filepath.Join(filepath.Dir(n.spec.Dir), "renamed")
	d := n.driver()
	if n.follow(d, withPush, bothShards); !slices.Equal(n.senders(), before) {
		t.Errorf("the senders are %v, and were %v", n.senders(), before)
	}
	if n.follow(d, imapOpen, noShards); slices.ContainsFunc(before, procfs.ID.Alive) {
		t.Error("a sender outlives the service")
	}
}

func TestSendersEndWithTheServiceAndWithTheServingProcess(t *testing.T) {
	require.Real(t)
	n, _ := pushNode(t)
	refused := errors.New("another series")
	var mayStart error
	n.spec.MayStart = func(context.Context, bool) error { return mayStart }
	d := n.driver()
	serving, _ := procfs.Find(int(n.follow(d, withPush, bothShards).PID))
	if err := errors.Join(serving.Signal(syscall.SIGKILL), serving.Wait(t.Context())); err != nil {
		t.Fatal(err)
	}
	mayStart = refused
	if err := d.Set(t.Context(), withPush); !errors.Is(err, refused) || len(n.senders()) > 0 {
		t.Fatalf("Set: %v; senders %v", err, n.senders())
	}
	mayStart = nil
	n.follow(d, imapOpen, noShards)
	mayStart = refused
	if err := d.Set(t.Context(), withPush); !errors.Is(err, refused) || len(n.senders()) > 0 {
		t.Fatalf("beside the serving process, Set: %v; senders %v", err, n.senders())
	}
	mayStart = nil
	n.follow(d, withPush, bothShards)

	n.spec.Services = n.spec.Services[:1]
	next := n.open()
	defer func() { _ = next.Close() }()
	if !n.observe(next).Unfinished {
		t.Error("the service has left the config, and the driver has nothing to do")
	}
	n.follow(next, imapOpen, noShards)
}

func TestShardsThatTheOperatorSetsAreReportedAndKept(t *testing.T) {
	require.Real(t)
	for _, c := range []struct {
		total    uint32
		variable string
		want     []uint32
	}{{1, "3", []uint32{1}}, {3, "", []uint32{1}}, {3, "3", []uint32{3}}, {3, "4", nil}} {
		t.Run(fmt.Sprintf("%s of %d", c.variable, c.total), func(t *testing.T) {
			n, _ := imapNode(t, func(s settings) { s.update("x:Jmap", program.Object{"pushShardsTotal": c.total}) })
			n.config.Env["STALWART_PUSH_SHARD"] = c.variable
			n.follow(n.driver(), imapOpen, &v1.PushShards{Total: c.total, Shards: c.want})
		})
	}
}

func TestAProcessFromBeforeTheServiceNeedsARestart(t *testing.T) {
	require.Real(t)
	n, _ := pushNode(t)
	all := n.spec.Services
	n.spec.Services = all[:1]
	earlier := n.open()
	pid := n.follow(earlier, imapOpen, &v1.PushShards{Total: 1, Shards: []uint32{1}}).PID
	_ = earlier.Close()
	n.spec.Services = all
	d := n.driver()
	if o := n.follow(d, withPush, &v1.PushShards{Total: 2, Shards: []uint32{1, 2, 1}, NeedsRestart: true}); o.PID != pid {
		t.Errorf("process %d serves, and %d did", o.PID, pid)
	}
	n.set(d, daemon.Set{})
	n.follow(d, withPush, bothShards)
}

func TestWithoutACoordinatorTheServingProcessSendsPush(t *testing.T) {
	require.Real(t)
	n, _ := imapNode(t, func(settings) {})
	n.spec.Services, n.spec.Placed = append(n.spec.Services, claim("push")), func(string) bool { return true }
	d := n.driver()
	if err := d.Set(t.Context(), withPush); err == nil || len(n.senders()) > 0 {
		t.Errorf("Set: %v; senders %v", err, n.senders())
	}
	n.follow(d, imapOpen, &v1.PushShards{Total: 1, Shards: []uint32{1}, NeedsRestart: true})
}
