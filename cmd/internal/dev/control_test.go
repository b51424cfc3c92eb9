package dev

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	testloop "roster/integration/rig/loopback"
)

// controlled stands for a running `roster dev`, and records what it was asked to kill.
type controlled struct {
	mu     sync.Mutex
	killed []string
}

func (c *controlled) kill(id string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.killed = append(c.killed, id)
	return nil
}

func runControl(t *testing.T, own registration) *controlled {
	t.Helper()
	c := &controlled{}
	listener, err := register(socketDir(), own)
	if err != nil {
		t.Fatal(err)
	}
	var served sync.WaitGroup
	served.Go(func() { _ = serveControl(t.Context(), listener, own, commands{"kill": c.kill}) })
	t.Cleanup(served.Wait)
	return c
}

func TestKillReachesOnlyTheClusterThatTheMembersName(t *testing.T) {
	const a, b, shared, nobody = "127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3", "127.0.0.1:4"
	for name, c := range map[string]struct {
		members   []string
		clusterID string
		want      string
		err       error
	}{
		"one member":                     {members: []string{b}, want: "b"},
		"by the name of the host":        {members: []string{"localhost:1"}, want: "a"},
		"members of two clusters":        {members: []string{a, b}, err: errSeveral},
		"a port that both have used":     {members: []string{shared}, err: errSeveral},
		"and a port of only one":         {members: []string{shared, b}, want: "b"},
		"or the id of one":               {members: []string{shared}, clusterID: "a", want: "a"},
		"the id of the other cluster":    {members: []string{a}, clusterID: "b", err: errOther},
		"the same port of another host":  {members: []string{"192.0.2.1:1"}, err: errOther},
		"a port of another network only": {members: []string{nobody}, err: errOther},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("TMPDIR", testloop.Dir(t))
			clusters := map[string]*controlled{
				"other network": runControl(t, registration{Network: "net:[1]", ClusterID: "c", Members: []string{a, b, nobody}}),
				"a":             runControl(t, registration{Network: ownNetwork(), ClusterID: "a", Members: []string{a, shared}}),
				"b":             runControl(t, registration{Network: ownNetwork(), ClusterID: "b", Members: []string{b, shared}}),
			}
			const id = "node-1/../?x"
			if err := Ask(t.Context(), "kill", id, c.members, c.clusterID); !errors.Is(err, c.err) {
				t.Errorf("%v, wanted %v", err, c.err)
			}
			for name, cluster := range clusters {
				if (name == c.want) != slices.Equal(cluster.killed, []string{id}) {
					t.Errorf("cluster %s killed %v", name, cluster.killed)
				}
			}
		})
	}
}

func TestAClusterThatHangsOrHasDiedDoesNotDisturbKill(t *testing.T) {
	t.Setenv("TMPDIR", testloop.Dir(t))
	own := registration{Network: ownNetwork(), Members: []string{"127.0.0.1:1"}}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	died, err := register(socketDir(), own)
	if err != nil {
		t.Fatal(err)
	}
	died.(*net.UnixListener).SetUnlinkOnClose(false)
	_ = died.Close()
	if err := Ask(ctx, "kill", "m1", own.Members, ""); !errors.Is(err, ErrNoCluster) {
		t.Errorf("after its death: %v", err)
	}
	if left, _ := os.ReadDir(filepath.Dir(died.Addr().String())); len(left) > 0 {
		t.Errorf("its files are left: %v", left)
	}

	hangs, err := register(socketDir(), registration{Network: ownNetwork(), Members: []string{"127.0.0.1:2"}})
	if err != nil {
		t.Fatal(err)
	}
	defer hangs.Close()
	running := runControl(t, own)
	if err := Ask(ctx, "kill", "m1", own.Members, ""); err != nil || len(running.killed) != 1 {
		t.Errorf("%v, killed %v", err, running.killed)
	}
}

func TestOnlyTheMembersOfARunningDevHaveItsMailbox(t *testing.T) {
	const own, other = "127.0.0.1:1", "127.0.0.1:3"
	t.Setenv("TMPDIR", testloop.Dir(t))
	runControl(t, registration{Network: ownNetwork(), ClusterID: "a", Members: []string{own}})
	if !HasMailbox([]string{own}, "") || HasMailbox([]string{own}, "c") {
		t.Error("its own member must have the mailbox, unless the cluster id differs")
	}
	for _, members := range [][]string{nil, {other}, {own, other}} {
		if HasMailbox(members, "") {
			t.Errorf("%v have the mailbox", members)
		}
	}
}
