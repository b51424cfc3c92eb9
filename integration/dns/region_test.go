// Package dns checks what clients get from real name servers, while nodes, regions and members fail.
package dns

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/nameserver"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/proto/pause"
)

func TestMain(m *testing.M) { cluster.Main(m) }

const bound = 2 * time.Minute

const topology = `name: regions
pools: [{name: all, services: [imap], all: true}]
policy: {down_after: 6s, drain_delay: 7s}
dns: {zone: cluster.example.org, ttl: 5s, name_servers: [ns1.example.org]%s}
`

// leads waits until a name has exactly these addresses on a server, and returns how long that took.
func leads(t *testing.T, server, name string, want ...string) time.Duration {
	t.Helper()
	began := time.Now()
	cluster.Until(t, bound, fmt.Sprintf("%s leads to %v", name, want), func() error {
		have, err := nameserver.Lookup(server, name)
		if slices.Sort(have); err == nil && !slices.Equal(have, want) {
			err = fmt.Errorf("it leads to %v", have)
		}
		return err
	})
	return time.Since(began).Round(time.Second / 10)
}

// askAllTheTime fails the test if a name gets no address, or the secondary's serial goes back.
func askAllTheTime(t *testing.T, names ...string) {
	var running sync.WaitGroup
	running.Go(func() {
		answers := 0
		for last, _ := nameserver.Serial(nameserver.Secondary); pause.For(t.Context(), 50*time.Millisecond); answers += 2 * len(names) {
			serial, err := nameserver.Serial(nameserver.Secondary)
			if err == nil && serial-last >= 1<<31 {
				err = fmt.Errorf("the serial went from %d to %d", last, serial)
			}
			for _, name := range names {
				_, cached := nameserver.Lookup(nameserver.Resolver, name)
				_, direct := nameserver.Lookup(nameserver.Secondary, name)
				err = errors.Join(err, cached, direct)
			}
			if last = serial; err != nil {
				t.Error(err)
				return
			}
		}
		t.Logf("%d answers, none empty", answers)
	})
	t.Cleanup(running.Wait)
}

func TestNamesOutliveARegionAllMembersAndARestore(t *testing.T) {
	require.Long(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	c := cluster.New(t, cluster.Options{Host: netns.Hub})
	servers := nameserver.Start(t, c)
	addresses := network.Addresses(7)
	var nodes []cluster.Node
	for i, region := range []string{"eu", "eu", "eu", "us", "us", "ap", "ap"} {
		nodes = append(nodes, cluster.Builtin(t, fmt.Sprintf("node-%d", i+1), region, region+"1", "imap"))
		nodes[i].Host = addresses[i]
	}
	agents := c.StartAgents(bound, nodes...)
	apply := func(more string) {
		c.CLI("topology", "apply", "--yes", "-f", c.File("regions.yaml", fmt.Sprintf(topology, more))).OK(t)
	}
	apply("")
	c.Settled(bound, "regions")
	leads(t, nameserver.Secondary, "imap", addresses...)
	leads(t, nameserver.Resolver, "imap.eu", addresses[:3]...)
	askAllTheTime(t, "imap", "imap.eu", "imap.us")
	snapshot := filepath.Join(c.Dir, "roster.snapshot")
	c.CLI("member", "snapshot", "save", snapshot).OK(t)

	for _, a := range agents[:3] {
		a.Kill()
	}
	t.Logf("a region is lost: its name leads elsewhere after %v; the target is 13s", leads(t, nameserver.Resolver, "imap.eu", addresses[3:]...))
	for _, a := range agents[:3] {
		a.Start()
	}
	t.Logf("it starts again: its name leads there after %v", leads(t, nameserver.Resolver, "imap.eu", addresses[:3]...))

	apply(", balancers: {us: [192.0.2.1]}")
	t.Logf("a change reaches the secondary after %v", leads(t, nameserver.Secondary, "imap.us", "192.0.2.1"))
	var serial uint32
	cluster.Until(t, bound, "all servers have one serial", func() (err error) {
		serial, err = nameserver.Serial(nameserver.Secondary)
		for i := range c.Members {
			if own, failed := nameserver.Serial(nameserver.Primary(i)); failed != nil || own != serial {
				err = errors.Join(failed, fmt.Errorf("member %d has %d, the secondary %d", i, own, serial))
			}
		}
		return err
	})
	if text := c.CLI("endpoint", "render", "--format", "zone").OK(t).Stdout; !accepted(t, text) {
		t.Errorf("BIND refuses the rendered zone:\n%s", text)
	}

	for _, m := range c.Members {
		m.Kill()
	}
	leads(t, nameserver.Resolver, "imap.us", "192.0.2.1")
	leads(t, nameserver.Resolver, "imap.ap", addresses[5:]...) // the cache has never had this name

	// One member has no quorum, so it cannot apply its log.
	c.Members[1].Start()
	leads(t, nameserver.Primary(1), "imap.us", "192.0.2.1")
	if own, err := nameserver.Serial(nameserver.Primary(1)); err != nil || own-serial >= 1<<31 {
		t.Errorf("after a restart the serial is %d, before %d: %v", own, serial, err)
	}
	c.Members[1].Kill()

	restored := c.NewMember(c.Members[0].Name, c.Members[0])
	cluster.Run(t, append([]string{"member", "restore", "--allow-revoked-users", "--from", snapshot}, restored.Place()...)...).OK(t)
	servers.Open(restored, 0)
	t.Logf("an older state is restored: the secondary has its zone after %v", leads(t, nameserver.Secondary, "imap.us", addresses[3:5]...))
}

// accepted reports whether BIND accepts a zone file. It looks up no name.
func accepted(t *testing.T, text string) bool {
	t.Helper()
	cmd := exec.Command("named-checkzone", "-i", "local", "-k", "fail", nameserver.Zone)
	cmd.Stdin = strings.NewReader(text)
	out, err := cmd.CombinedOutput()
	t.Logf("named-checkzone: %s", out)
	return err == nil
}
