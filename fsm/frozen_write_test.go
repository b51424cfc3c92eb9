//go:build freeze

package fsm

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/topology"
	"roster/integration/rig/frozen"
	"roster/internal/maintenance"
	"roster/internal/users/usergroup"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// scripts/freeze.sh copies this file into the tree of a release, so that its test
// runs last, and makes Machine.Apply call recordEntry. So every log that the release's own
// tests apply becomes a fixture.

// mostSteps is where a log is cut, since each step computes the hash of the whole state.
const mostSteps = 300

var recorded struct {
	sync.Mutex
	logs  map[*Machine]*frozen.Log
	order []*frozen.Log
	done  bool
}

// Only the tree of a release calls recordEntry.
var _ = recordEntry

func recordEntry(m *Machine, index uint64, entry []byte) {
	recorded.Lock()
	defer recorded.Unlock()
	if recorded.logs == nil {
		recorded.logs = map[*Machine]*frozen.Log{}
	}
	if index == 1 && m.limits.schema <= Schema && !recorded.done {
		recorded.logs[m] = &frozen.Log{Limits: map[string]int{}}
		for name, value := range m.limits.byName() {
			if *value != *standardLimits.byName()[name] {
				recorded.logs[m].Limits[name] = *value
			}
		}
		recorded.order = append(recorded.order, recorded.logs[m])
	}
	if _, err := decodeEntry(entry); errors.Is(err, ErrSchema) {
		delete(recorded.logs, m) // later versions read this entry
	}
	if log := recorded.logs[m]; log != nil && len(log.Steps) < mostSteps {
		log.Steps = append(log.Steps, frozen.Step{Index: index, Entry: slices.Clone(entry)})
	}
}

func TestWriteTheFrozenFixtures(t *testing.T) {
	applyTopologyFiles(t)
	applyRareCases(t)
	applyRareCasesOfSchema2(t)
	applyUserTables(t)
	applyRareCasesOfSchema3(t)
	applyRareCasesOfSchema4(t)
	applyRareCasesOfSchema5(t)
	recorded.Lock()
	recorded.done, recorded.logs = true, nil
	recorded.Unlock()

	dir := os.Getenv("ROSTER_FREEZE_DIR")
	fields, constants := frozen.StoredFields(func(protoreflect.FullName) bool { return false }), frozen.Constants(t, "..")
	for name, value := range standardLimits.byName() {
		constants["limits."+name] = fmt.Sprint(*value)
	}
	logs, varied := withoutPrefixes(append(recorded.order, logsOfMembers(t)...)), map[string]bool{}
	for _, log := range logs {
		r := newReplayer(t, Schema, fields, log)
		m := newMachine(r.limits)
		for i := range log.Steps {
			step, before := &log.Steps[i], snapshotOf(t, m)
			step.Outcome = r.apply(m, step.Index, step.Entry)
			if step.Outcome.Verdict == "changed" && len(log.Limits) == 0 && len(step.Entry) < 4<<10 {
				step.Variants = variantsOf(r, before, *step, varied)
			}
		}
	}
	for _, err := range []error{
		frozen.WriteLogs(dir, logs),
		os.WriteFile(filepath.Join(dir, "fields.txt"), []byte(fields.String()), 0o644),
		os.WriteFile(filepath.Join(dir, "constants.txt"), []byte(constants.String()), 0o644),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
}

// logsOfMembers returns logs that the tests of the leader, the sessions and the API applied.
// Only these take maintenances and scaled pools through all their states. There are thousands,
// so a log ends with its last situation that no shorter log has.
func logsOfMembers(t *testing.T) (logs []*frozen.Log) {
	all, err := frozen.Recorded()
	if err != nil {
		t.Fatal(err)
	}
	slices.SortStableFunc(all, func(a, b *frozen.Log) int { return cmp.Compare(len(a.Steps), len(b.Steps)) })
	seen := map[string]bool{}
	for _, log := range all {
		m, end := New(), 0
		for i, step := range log.Steps {
			results, err := m.Apply(step.Index, step.Entry)
			if err != nil || m.State().NodeCount() > 20 {
				break
			}
			envelopes, _ := decodeEntry(step.Entry) // Apply has decoded it
			situation := fmt.Sprint(shapeOf(envelopes[0].GetCommand()), results[0].GetChanged(), results[0].GetRefusal().GetReason().GetCode())
			if strings.Contains(commandName(envelopes[0]), "maintenance") {
				situation += shapeOf(m.State().Maintenance())
			}
			if !seen[situation] {
				seen[situation], end = true, i+1
			}
		}
		if end > 0 {
			logs = append(logs, &frozen.Log{Steps: log.Steps[:end]})
		}
	}
	return logs
}

// shapeOf names the fields and the enum values that are set in a message.
func shapeOf(m proto.Message) string {
	names := map[string]bool{}
	_ = protorange.Range(m.ProtoReflect(), func(path protopath.Values) error { // this function returns no error
		last := path.Index(-1)
		if f := last.Step.FieldDescriptor(); f != nil && f.ParentFile().Package() != "google.protobuf" {
			number, _ := last.Value.Interface().(protoreflect.EnumNumber)
			names[fmt.Sprint(f.Name(), number)] = true
		}
		return nil
	})
	return fmt.Sprint(names)
}

// applyTopologyFiles applies every example of a good or a bad topology, without the checks
// of Parse, and one topology for each service that has defaults.
func applyTopologyFiles(t *testing.T) {
	for _, pattern := range []string{"topology/examples/*.yaml", "topology/testdata/*.yaml", "topology/testdata/bad/*.yaml"} {
		paths, _ := filepath.Glob(pattern)
		for _, path := range paths {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			read := &v1.Topology{}
			if (&strictyaml.Schema{}).Read(path, text, read).Err() != nil {
				continue
			}
			for _, pool := range read.GetPools() {
				if i := slices.Index(pool.Services, "smtp"); i >= 0 {
					pool.Services = slices.Replace(pool.Services, i, i+1, "smtp-inbound", "smtp-outbound")
				}
			}
			initialised(t).do(&storev1.ApplyTopology{Topology: read})
		}
	}
	for _, service := range append(topology.KnownServices(), "other") {
		b := initialised(t)
		b.do(&storev1.ApplyTopology{Topology: unified(service)})
		b.topology(withFloor(unified(service), service, 0))
		b.register("node-1", claims(service))
		b.serve("node-1", service)
		b.mustDo(b.wave(drain("node-1", service)))
	}
}

// applyRareCases reaches the rules of Apply that the tests of the first release left out.
func applyRareCases(t *testing.T) {
	low := standardLimits
	low.tokens, low.certificates, low.revocations = 2, 2, 2
	b := initialisedWith(t, low)
	one, two := &storev1.Authority{Certificate: []byte("1"), SealedKey: []byte("1")}, &storev1.Authority{Certificate: []byte("2"), SealedKey: []byte("2")}
	for _, step := range []*storev1.Authorities{
		{Authorities: []*storev1.Authority{one}}, {Authorities: []*storev1.Authority{one}}, {Authorities: []*storev1.Authority{one, two}},
		{Authorities: []*storev1.Authority{one, two}, Issuer: 1}, {Authorities: []*storev1.Authority{two}},
	} {
		step.Index, step.Validity = b.m.State().Authorities().GetIndex(), durationpb.New(time.Hour)
		b.mustDo(&storev1.PutAuthorities{Authorities: step})
	}
	for _, later := range []time.Duration{0, time.Hour, 6 * 24 * time.Hour, 2 * 24 * time.Hour, 40 * 24 * time.Hour} {
		b.now = b.now.Add(later)
		for _, n := range []byte{1, 1, 2, 3, 1} {
			name, end := fmt.Sprint("agent/node-", n), timestamppb.New(b.now.Truncate(time.Hour).Add(time.Hour))
			b.do(use(v1.TokenKind_TOKEN_KIND_AGENT, n, "node-1"))
			b.do(tokenFor(v1.TokenKind_TOKEN_KIND_AGENT, n, 5))
			b.do(&storev1.NoteCertificate{Certificate: &v1.ExpiringCertificate{Identity: name, ExpireTime: end, WarnTime: end}})
			b.do(&storev1.RevokeCertificates{Party: name})
		}
	}

	b = initialised(t)
	b.nodes(2)
	b.topology(withFloor(withFloor(unified("imap", "jmap"), "imap", 0), "jmap", 0))
	b.serve("node-1", "imap", "jmap")
	failed := b.reports("node-1", failing, "imap", "jmap")
	failed.Reports[0].CheckFailed = true
	b.mustDo(failed)
	b.now = b.now.Add(time.Hour)
	b.do(b.wave(stop("node-1", "jmap"), stop("node-1", "imap")))
	b.do(b.wave(standIn("node-2", "imap"), start("node-2", "jmap")))
	b.do(drainOf("node-2", time.Minute))
	b.do(b.wave(drain("node-2", "imap"), drain("node-2", "jmap")))
	b.do(b.wave(poolChange("node-2", "imap", "all", false)))
	b.do(&storev1.DrainNode{Id: "node-2"})
	b.do(enterSafeMode(3, true, "node-2"))
	b.do(enterSafeMode(3, false, "node-2"))

	// Other tests use loopback addresses. Here two nodes claim one real address, and an entry
	// has no caller, as after a restore.
	b = initialised(t)
	b.topology(withFloor(unified("imap"), "imap", 2))
	for i, host := range []string{"192.0.2.1", "192.0.2.1", "mail-3.example.net"} {
		c := claims("imap")
		c.Services[0].Endpoints[0].Host = host
		b.register(nodeID(i+1), c)
		b.serve(nodeID(i+1), "imap")
		b.mustDo(&storev1.PutMember{Member: member(nodeID(i + 1))})
	}
	b.do(b.wave(drain("node-3", "imap")))
	b.goldenTrust()
	for _, command := range []proto.Message{&storev1.RaiseEpoch{Epoch: b.m.State().Cluster().GetEpoch() + 1}, &storev1.RemoveMember{Id: "node-1"}} {
		offline := b.envelope(command)
		offline.Caller = ""
		b.send(offline)
	}
	b.do(use(v1.TokenKind_TOKEN_KIND_AGENT, 1, "node-4"))
}

// applyRareCasesOfSchema2 reaches the rules of schema 2 that the tests of its release left out.
func applyRareCasesOfSchema2(t *testing.T) {
	const service = "smtp-outbound"
	c := &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: service, Daemon: "postfix", LocalQueue: true, Endpoints: []*v1.Endpoint{{Host: "127.0.0.1", Port: 25}}}}}
	b := served(t, c, service)
	source := proto.CloneOf(c)
	source.Services[0].Endpoints[0].Port = 26 // since schema 3, no queue moves to its own endpoint
	b.register("node-3", source)
	report := func(progress *v1.QueueMoveProgress, freeze string) {
		r := b.reports("node-3", v1.ServiceState_SERVICE_STATE_DRAINING, service)
		r.Reports[0].QueuedMessages, r.HostFreeze = proto.Uint32(3), freeze
		r.Daemons = []*v1.DaemonReport{{Name: "postfix", MovesQueue: true, Move: progress}}
		b.mustDo(r)
	}
	move := &storev1.MoveQueue{Id: "node-3", To: "node-1"}
	report(nil, "a freeze file")
	b.do(move)
	report(nil, "")
	report(&v1.QueueMoveProgress{Id: b.mustDo(move).GetIndex(), State: v1.QueueMoveState_QUEUE_MOVE_STATE_FAILED}, "")
	b.mustDo(drainOf("node-1", time.Minute))
	b.do(move)
	b.mustDo(b.state("node-3", v1.NodeState_NODE_STATE_DOWN)) // its mail is stranded
	b.do(move)

	b = served(t, claims("imap"), "imap")
	b.uses("node-1", "pg", "0.15")
	b.uses("node-1", "pg", "0.15") // the agent has not got its permit yet
	b.topology(scaled(1, 6))
	b.settleOrder()
	b.mustDo(b.resize(4))
	b.do(enterSafeMode(3, false, "node-2"))
	b.do(b.resize(3))
}

// applyUserTables takes a table of users through its states. Release 0.3.0 does that only in its simulation.
func applyUserTables(t *testing.T) {
	const byName = v1.Grouping_GROUPING_BY_NAME
	half := usergroup.All().First(usergroup.Count / 2)
	first, second := half.Bytes(), usergroup.All().Without(half).Bytes()
	b := served(t, grouped("imap"), "imap")
	report := func(node, ticket, address string, answers bool) {
		r := b.reports(node, v1.ServiceState_SERVICE_STATE_SERVING, "imap")
		r.Daemons = []*v1.DaemonReport{{Name: grouped("imap").GetServices()[0].GetDaemon(), Users: &v1.UserReport{
			Store: "nfs", Ticket: ticket, Address: address, Grouping: byName, Owned: first, Answers: map[string]bool{"two": answers},
			Guard: &v1.UserGuard{Proven: true},
		}}}
		b.do(r)
	}
	put := func(change func(*v1.UserTable)) {
		version := b.m.State().UserTable("nfs").GetVersion()
		table := &v1.UserTable{Store: "nfs", Epoch: b.m.State().Cluster().GetEpoch(), Version: version + 1, Grouping: byName, Hosts: []*v1.UserHost{
			{Node: "node-1", Ticket: "one", Address: "a", Routed: first, Owned: first, Open: first},
			{Node: "node-2", Ticket: "two", Address: "b", Routed: second, Owned: second, Open: second},
		}}
		change(table)
		b.do(&storev1.PutUserTable{Table: table, ExpectedVersion: version})
	}
	plain := func(*v1.UserTable) {}
	fences := func(u *v1.UserTable) { u.Fence = &v1.Fence{Node: "node-2", Ticket: "two", Runner: "node-1"} }
	confirm := &storev1.ConfirmFenced{Id: "node-2"}

	report("node-1", "one", "a", true)
	report("node-2", "one", "b", true) // the ticket of another node
	put(plain)
	report("node-2", "two", "b", true)
	put(func(u *v1.UserTable) { u.Recovering = true })
	put(func(u *v1.UserTable) { u.Grouping, u.Moving, u.Hosts[0].Owned = v1.Grouping_GROUPING_OFF, first, nil })
	put(fences)
	put(func(u *v1.UserTable) { u.Hosts[1].FenceFailures, u.Hosts[1].FenceError = 1, "no power switch" })
	b.do(confirm)
	b.do(b.state("node-2", v1.NodeState_NODE_STATE_DOWN))
	b.do(confirm)
	report("node-1", "one", "a", false)
	b.do(confirm)
	b.do(confirm)
	put(plain)
	report("node-1", "one", "b", true)
	b.do(confirm)
	b.do(freezeOf("f1", "service:imap", time.Hour))
	put(fences)
	b.do(enterSafeMode(3, false, "node-2"))
	put(fences)
	b.do(&storev1.ReplaceNode{Id: "node-1", Force: true})
	put(func(u *v1.UserTable) { u.Hosts = nil })
}

// applyRareCasesOfSchema3 reaches further rules of schema 3 that the tests of its release left out.
func applyRareCasesOfSchema3(t *testing.T) {
	b := initialised(t)
	b.nodes(2)
	settings := &v1.MaintenanceSettings{Work: maintenance.Command, MaxNodes: 2, DrainTimeout: durationpb.New(time.Hour)}
	run := b.do(&storev1.StartMaintenance{Nodes: []string{"node-1", "node-2"}, Settings: settings}).GetIndex()
	b.do(drainOf("node-1", 2*time.Hour))
	for _, node := range []string{"node-1", "node-2"} {
		b.do(&storev1.AdvanceMaintenance{Run: run, Node: node, Phase: maintenance.Pending, NextPhase: maintenance.Draining})
		b.do(&storev1.DrainNode{Id: node, Drained: true})
	}
	b.do(&storev1.AbortMaintenance{})

	// An unplaced node reports a sender, and leaves its region.
	top := unified("imap")
	top.Dns = &v1.Dns{Zone: "z.test"}
	b.do(&storev1.ApplyTopology{Topology: top})
	observer := claims("imap")
	observer.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
	b.register("node-3", observer)
	r := b.reports("node-3", v1.ServiceState_SERVICE_STATE_SERVING, "imap")
	b.do(r)
	r.Daemons = []*v1.DaemonReport{{Name: "postfix", Sender: &v1.Sender{Addresses: []string{"192.0.2.7"}}}}
	b.do(r)
	b.do(&storev1.RemoveNode{Id: "node-3", Force: true})

	b.do(tokenFor(v1.TokenKind_TOKEN_KIND_VIEWER, 1, 1))
	b.do(&storev1.ReportRenderer{Name: "lb-1"})
	b.do(use(v1.TokenKind_TOKEN_KIND_VIEWER, 1, "lb-1"))
	other := b.envelope(&storev1.ReportRenderer{Name: "lb-1"})
	other.Caller = "roster://example/viewer/host-lb-1"
	b.send(other)
}

// withoutPrefixes returns the logs that are not the beginning of another one, shortest first.
func withoutPrefixes(all []*frozen.Log) (logs []frozen.Log) {
	slices.SortStableFunc(all, func(a, b *frozen.Log) int { return cmp.Compare(len(b.Steps), len(a.Steps)) })
	seen := map[string]bool{}
	for _, log := range all {
		hash, known := sha256.New(), false
		fmt.Fprint(hash, log.Limits)
		for _, step := range log.Steps {
			fmt.Fprint(hash, step.Index, string(step.Entry))
			sum := string(hash.Sum(nil))
			known, seen[sum] = seen[sum], true
		}
		if !known {
			logs = append(logs, *log)
		}
	}
	slices.Reverse(logs)
	return logs
}
