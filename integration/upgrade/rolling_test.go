package upgrade

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"roster/agent"
	"roster/fsm"
	"roster/integration/rig/cluster"
	"roster/integration/rig/daemons"
	"roster/integration/rig/loopback"
	"roster/integration/rig/manual"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	"roster/internal/release"
)

const topology = `name: %s
pools:
  - {name: mailbox, services: [imap], count: 2}
  - {name: mx, services: [smtp-inbound], count: %d, shared: true}
`

// topologyOfSchema2 has the same slots as the first topology.
const topologyOfSchema2 = `name: scaled
pools:
  - {name: mailbox, services: [imap], scale: {metric: sessions, target: 100, min: 2, max: 2}}
  - {name: mx, services: [smtp-inbound], count: 1, shared: true}
services:
  - {name: imap, drain_idle: 10s}
` + zone

const zone = "dns: {zone: cluster.example.org, name_servers: [ns1.example.org]}\n"

// The command line and the agent of mail-1 are always those of the release.
func TestTheLastReleaseIsUpgradedUnderLoadAndCanComeBack(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	from := release.Newest()
	old, _ := cluster.Release(t, root, from.Version)
	current, oldSchema := cluster.Binary(t), from.Schema
	t.Setenv("ROSTER_BINARY", old)
	c := cluster.New(t, cluster.Options{Validity: 24 * bound})
	dir := loopback.Dir(t)
	agents := c.StartAgents(bound, cluster.Mailhost(t, dir, "mail-1", "a", "a1"), cluster.Mailhost(t, dir, "mail-2", "a", "a2"),
		cluster.Builtin(t, "spare-1", "a", "a1", "pop3"))
	c.CLI("topology", "apply", "--yes", "-f", c.File("first.yaml", fmt.Sprintf(topology, "first", 1))).OK(t)
	c.Settled(bound, "first")
	u := &upgrade{t: t, c: c, current: current, released: from.Version}
	pids, imap := u.daemons(), testmail.Hold(t, loopback.Host+":"+strconv.Itoa(agents[0].Node.Services[0].Port))
	defer imap.Close()
	if err := imap.Login("ann", daemons.Password); err != nil {
		t.Fatal(err)
	}
	check := func(when string, schema int) {
		t.Helper()
		u.checkState(when, schema)
		now := u.daemons()
		maps.DeleteFunc(now, func(name string, _ int) bool { return pids[name] == 0 })
		if err := imap.Do("NOOP"); err != nil || !maps.Equal(now, pids) {
			t.Fatalf("%s: the daemons are %v, and were %v; the IMAP session: %v", when, now, pids, err)
		}
	}

	starts := u.starts()
	held := fmt.Sprint("--max-schema=", oldSchema)
	u.whileWriting(func() {
		u.replace(c.Members[0], current, held)
		agents[1].Replace(current)
		u.lead(c.Members[0])
		shown := manual.Read(t, root, "docs/operate/upgrades.md").Examples()[0].Shown
		cluster.Until(t, bound, "status is as the manual shows it", func() error {
			return manual.CompareOutput(shown, c.CLIOf(current, "status").Stdout)
		})
		u.lead(c.Members[1])
	})
	check("with one new member", oldSchema)
	u.whileWriting(func() { u.replaceAll(c.Members[1:], current, held) })
	u.useSchema2(agents)
	u.useSchema3()
	u.useSchema4()
	u.useSchema5()
	check("with all members held back", oldSchema)
	u.whileWriting(func() {
		u.replaceAll(c.Members, old)
		agents[1].Replace(old)
	})
	check("back on the release", oldSchema)

	u.whileWriting(func() {
		u.replaceAll(c.Members[:2], current)
		agents[1].Replace(current)
		u.lead(c.Members[2])
		u.lead(c.Members[0])
	})
	check("with one old member", oldSchema)
	u.whileWriting(func() { u.replace(c.Members[2], current) })
	check("upgraded", fsm.Schema)
	cluster.Until(t, bound, "the new agent's capability is recorded", func() error {
		if nodes := u.nodes(); nodes[0].Version != from.Version || nodes[1].Capability != agent.Capability {
			return fmt.Errorf("the nodes are %+v", nodes)
		}
		return nil
	})
	if now := u.starts(); now != starts {
		t.Errorf("the upgrade has started %d services", now-starts)
	}
	// An old and a new agent both follow the upgraded members.
	c.CLI("topology", "apply", "--yes", "-f", c.File("second.yaml", fmt.Sprintf(topology, "second", 2)+zone)).OK(t)
	c.Settled(bound, "second")
	check("after a change", fsm.Schema)

	// There is no way back now, and trying it harms nothing.
	m := c.Members[0]
	for _, try := range [][]string{{current, held}, {old}} {
		if m.Replace(try[0], try[1:]...); !m.Ended() || m.ExitCode() != 1 {
			t.Fatalf("%v ended with %d:\n%s", try, m.ExitCode(), m.Output())
		}
	}
	u.whileWriting(func() { u.replace(m, current) })
	check("after two refused starts", fsm.Schema)
	t.Logf("%d writes were acknowledged, and %d calls had to be repeated", u.written.Load(), u.repeated)
}

// upgrade is a cluster whose programs are replaced.
type upgrade struct {
	t       *testing.T
	c       *cluster.Cluster
	current string
	// released is the version of the old program.
	released string
	// Write number n sets a label to n, and is repeated until it is acknowledged.
	written  atomic.Int64
	repeated int
}

// useSchema2 uses features that need schema 2. So the release later reads what this build
// has stored for them.
func (u *upgrade) useSchema2(agents []*cluster.Agent) {
	u.t.Helper()
	u.c.CLI("topology", "apply", "--yes", "-f", u.c.File("scaled.yaml", topologyOfSchema2)).OK(u.t)
	u.c.Settled(bound, "scaled")
	// A node without services may still be connecting in a settled cluster.
	u.c.AwaitAgents(bound, agents...)
	u.c.CLI("maintenance", "run", "--yes", "--nodes", "spare-1", "--bake", "1s", "--", "true").OK(u.t)
	var status struct {
		Serial uint32 `json:"dns_serial"`
	}
	if err := u.c.JSON(&status, "status"); err != nil || status.Serial == 0 {
		u.t.Fatalf("the zone has the serial %d: %v", status.Serial, err)
	}
}

// useSchema3 is like useSchema2. Its maintenance takes a drained node, for which schema 4 has another rule.
func (u *upgrade) useSchema3() {
	u.t.Helper()
	withRecord := strings.NewReplacer("name: scaled", "name: records", "dns: {", "dns: {records: [{name: note, type: TXT, value: kept}], ")
	u.c.CLI("topology", "apply", "--yes", "-f", u.c.File("records.yaml", withRecord.Replace(topologyOfSchema2))).OK(u.t)
	u.c.Settled(bound, "records")
	u.c.CLI("token", "create", "viewer").OK(u.t)
	u.c.CLI("node", "drain", "spare-1", "--deadline", "1h").OK(u.t)
	u.c.CLI("maintenance", "run", "--yes", "--nodes", "spare-1", "--bake", "1s", "--reboot", "--no-reboot-code", "1", "--", "false").OK(u.t)
	u.c.CLI("node", "undrain", "spare-1").OK(u.t)
}

// useSchema4 is like useSchema2. The verifier and the commands are those of the release.
func (u *upgrade) useSchema4() {
	u.t.Helper()
	u.c.CLI("node", "drain", "spare-1", "--deadline", "1h").OK(u.t)
	u.c.CLI("node", "drain", "spare-1", "--reason", "a second order").OK(u.t)
	u.c.CLI("maintenance", "run", "--yes", "--nodes", "spare-1", "--bake", "1s", "--queue", "keep", "--", "true").OK(u.t)
	u.c.CLI("node", "undrain", "spare-1").OK(u.t)
	cluster.Until(u.t, bound, "the planned work is an incident", func() error {
		var list struct{ Incidents []struct{ ID int } }
		if err := u.c.JSON(&list, "incident", "list"); err != nil || len(list.Incidents) == 0 {
			return fmt.Errorf("the incidents are %v: %w", list.Incidents, err)
		}
		return nil
	})
	// The verifier ends after one round. With its long interval, status does not miss it.
	verifier := u.c.Background("verifier", "verify", "--watch", "--name", "probe-1", "--interval", "1h", "--allow-unverified", "--patience", "2s",
		"--user", "ann@example.org", "--login", "ann", "--password-file", u.c.File("probe.password", daemons.Password))
	defer verifier.Stop()
	cluster.Until(u.t, bound, "the verifier has reported a round", func() error {
		var list struct{ Verifiers []struct{ Paths []any } }
		if err := u.c.JSON(&list, "verify", "list"); err != nil || len(list.Verifiers) == 0 || len(list.Verifiers[0].Paths) == 0 {
			return fmt.Errorf("the verifiers are %v: %w\n%s", list.Verifiers, err, verifier.Output())
		}
		return nil
	})
}

// useSchema5 is like useSchema2.
func (u *upgrade) useSchema5() {
	u.t.Helper()
	withKeys := strings.NewReplacer("name: scaled", "name: stores\nstores: [{name: default, where: {region: a}}]", "drain_idle: 10s", "drain_idle: 10s, rebalance_sessions: true")
	u.c.CLI("topology", "apply", "--yes", "-f", u.c.File("stores.yaml", withKeys.Replace(topologyOfSchema2))).OK(u.t)
	u.c.Settled(bound, "stores")
}

func (u *upgrade) whileWriting(do func()) {
	ctx, stop := context.WithCancel(u.t.Context())
	var writer sync.WaitGroup
	defer writer.Wait()
	defer stop()
	writer.Go(func() {
		for acknowledged := true; (ctx.Err() == nil || !acknowledged) && !u.t.Failed(); {
			acknowledged = u.c.CLI("node", "update", "mail-1", "--label", fmt.Sprint("write=", u.written.Load()+1)).Code == 0
			if acknowledged {
				u.written.Add(1)
			} else {
				u.repeated++
			}
		}
	})
	do()
}

// progress waits until some more writes are acknowledged.
func (u *upgrade) progress() {
	u.t.Helper()
	want := u.written.Load() + 3
	cluster.Until(u.t, bound, "writes are acknowledged", func() error {
		if u.written.Load() < want {
			return fmt.Errorf("%d of %d", u.written.Load(), want)
		}
		return nil
	})
}

// replace starts a member with another program, and waits until it has caught up.
func (u *upgrade) replace(m *cluster.Member, program string, flags ...string) {
	u.t.Helper()
	m.Replace(program, flags...)
	cluster.Until(u.t, bound, m.Name+" is back", func() error {
		var list struct {
			Members []struct{ Name, Version, State string }
		}
		if err := u.c.JSON(&list, "member", "list", "--member", m.Address); err != nil {
			return err
		}
		for _, one := range list.Members {
			if one.State != "up" || one.Name == m.Name && (one.Version == u.released) == (program == u.current) {
				return fmt.Errorf("%+v", one)
			}
		}
		return nil
	})
	u.progress()
}

func (u *upgrade) replaceAll(members []*cluster.Member, program string, flags ...string) {
	u.t.Helper()
	for _, m := range members {
		u.replace(m, program, flags...)
	}
}

// lead makes a member the leader for some writes.
func (u *upgrade) lead(m *cluster.Member) {
	u.t.Helper()
	cluster.Until(u.t, bound, m.Name+" leads", func() error {
		if u.c.Leader(bound) == m {
			if u.progress(); u.c.Leader(bound) == m {
				return nil
			}
		}
		return fmt.Errorf("after a transfer: %s", u.c.CLI("member", "transfer", m.Name))
	})
}

type node struct {
	ID         string
	Labels     map[string]string
	Version    string `json:"agent_version"`
	Capability uint32 `json:"agent_capability"`
	Reports    []struct {
		Service string
		PID     int
	}
}

// nodes asks with this build, which knows all fields.
func (u *upgrade) nodes() []node {
	u.t.Helper()
	var list struct{ Nodes []node }
	if err := u.c.JSONOf(u.current, &list, "node", "list"); err != nil || len(list.Nodes) != 3 {
		u.t.Fatalf("%+v, %v", list, err)
	}
	return list.Nodes
}

// daemons returns the process ids of the running daemons.
func (u *upgrade) daemons() map[string]int {
	pids := map[string]int{}
	for _, n := range u.nodes() {
		for _, r := range n.Reports {
			if r.PID != 0 {
				pids[n.ID+" "+r.Service] = r.PID
			}
		}
	}
	if len(pids) < 3 {
		u.t.Fatalf("these daemons run: %v", pids)
	}
	return pids
}

func (u *upgrade) events() []cluster.Event {
	u.t.Helper()
	var list struct{ Events []cluster.Event }
	if err := u.c.JSON(&list, "event", "list", "--limit", "100000"); err != nil {
		u.t.Fatal(err)
	}
	return list.Events
}

// starts counts the services that Roster has started, with or without a slot.
func (u *upgrade) starts() (count int) {
	for _, e := range u.events() {
		if e.Kind == "assignment.start" || e.Kind == "assignment.stand_in" {
			count++
		}
	}
	return count
}

// checkState checks that all members have the same state, with each write exactly once.
func (u *upgrade) checkState(when string, schema int) {
	u.t.Helper()
	u.c.Until(bound, when+": status is OK", func(s *cluster.Status) error {
		if s.State != "ok" {
			return fmt.Errorf("%s: %s", s.State, s.Sentences)
		}
		return nil
	})
	cluster.Until(u.t, bound, when+": all members have the same state", func() error {
		hashes := map[string]bool{}
		for _, m := range u.c.Members {
			var saved struct {
				Schema int
				Hash   string `json:"state_hash"`
			}
			u.c.CLI("member", "snapshot", m.Name).OK(u.t)
			// This build computes the hash, since the release would skip new fields.
			if err := u.c.JSONOf(u.current, &saved, "member", "snapshot", "inspect", newestSnapshot(m)); err != nil || saved.Schema != schema {
				return fmt.Errorf("%s: %+v, %w", m.Name, saved, err)
			}
			hashes[saved.Hash] = true
		}
		if len(hashes) != 1 || hashes[""] {
			return fmt.Errorf("the hashes are %v", hashes)
		}
		return nil
	})
	var updates int64
	for _, e := range u.events() {
		if e.Kind == "node.updated" && e.Node == "mail-1" {
			updates++
		}
		if slices.Contains([]string{"member.diverged", "assignment.drain", "assignment.stop"}, e.Kind) {
			u.t.Errorf("%s: %+v", when, e)
		}
	}
	if last := u.nodes()[0].Labels["write"]; updates != u.written.Load() || last != fmt.Sprint(updates) {
		u.t.Fatalf("%s: %d writes were acknowledged, %d are stored, and the last one is %s", when, u.written.Load(), updates, last)
	}
}

// newestSnapshot returns the file of a member's newest snapshot. The name of its folder ends
// with the time.
func newestSnapshot(m *cluster.Member) string {
	files, _ := filepath.Glob(filepath.Join(m.Data, "snapshots", "*", "state.bin"))
	written := func(file string) string { return file[strings.LastIndex(file, "-"):] }
	return slices.MaxFunc(files, func(a, b string) int { return strings.Compare(written(a), written(b)) })
}
