package fsm

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// goldenLog returns the log of a small cluster that uses every command.
func goldenLog(t *testing.T) []logEntry {
	b := initialised(t)
	b.do(&storev1.InitCluster{Cluster: &v1.Cluster{Id: clusterID, Name: "again"}})
	for _, id := range []string{"m1", "m2", "m3"} {
		b.mustDo(&storev1.PutMember{Member: member(id)})
	}
	b.mustDo(&storev1.RemoveMember{Id: "m3"})
	b.do(&storev1.PutMember{Member: &v1.Member{Id: "m4", Name: "name-m1", RaftAddress: "r", Address: "a", MaxSchema: Schema}})
	b.do(&storev1.PutMember{Member: &v1.Member{Id: "m4", Name: "name-m4", RaftAddress: "r", Address: "a"}})
	b.do(&storev1.RemoveMember{Id: "m9"})
	b.mustDo(&storev1.CompareStates{Diverged: []string{"m2"}})
	b.goldenNodes()
	b.goldenMaintenance()
	b.goldenTopologies()
	b.goldenWaves()
	b.goldenRestraints()
	b.goldenDecisions()
	b.goldenFailover()
	b.goldenRollouts()
	b.goldenSizes()
	b.goldenTrust()
	b.goldenRequests()
	b.mustDo(&storev1.ReportRenderer{Name: "lb-1", Failure: "port 25 is taken"})
	b.mustDo(&storev1.ReportRenderer{Name: "lb-2"})
	b.mustDo(&storev1.ForgetRenderer{Name: "lb-2"})
	b.do(&storev1.ForgetRenderer{Name: "lb-2"})
	b.mustDo(&storev1.ConfirmZone{HasSecondaries: true})
	b.mustDo(&storev1.PutUserTable{Table: &v1.UserTable{
		Store: "nfs", Epoch: b.m.State().Cluster().GetEpoch(), Version: 1, Grouping: v1.Grouping_GROUPING_BY_NAME,
		Hosts: []*v1.UserHost{{Node: "mail-9", Ticket: "t", Owned: []byte{1}, Open: []byte{1}}},
	}})
	b.mustDo(&storev1.ConfirmFenced{Id: "mail-9"})
	b.mustDo(&storev1.ReportRenderer{Name: "lb-1", Unusable: []*v1.UnusableServers{{Service: "imap", Error: "timeout", Nodes: []string{"node-1"}}}})
	b.mustDo(&storev1.ReportRenderer{Name: "lb-3", Ports: []*v1.BalancerPort{{Backend: "imap", Service: "imap", Port: 143, State: v1.PortState_PORT_STATE_OPEN}}})
	b.mustDo(&storev1.NoteBalancer{Name: "lb-3", ReportTime: b.m.State().Renderers()[1].GetReportTime(), Tested: v1.PortState_PORT_STATE_UNREACHED})
	b.mustDo(&storev1.SetUnproven{Node: "node-1", NodeIndex: b.m.State().Node("node-1").GetIndex(), Unproven: []*v1.Unproven{{Service: "imap"}}})
	b.mustDo(&storev1.AcceptItems{Acceptances: []*v1.Acceptance{{Item: "on-call", Codes: []string{"NEEDS_PERSON"}, Reason: "tested"}, {Item: "backup", Reason: "tested"}}})
	b.mustDo(&storev1.WithdrawItems{Items: []string{"backup"}})
	b.mustDo(&storev1.NoteBackup{Kind: v1.BackupKind_BACKUP_KIND_SNAPSHOT, Address: "192.0.2.9"})
	b.join(v1.TokenKind_TOKEN_KIND_BALANCER, "lb-4")
	b.mustClaim("lb-4", "192.0.2.4")
	b.mustDo(failedRound("office", "node-1", 1))
	b.mustDo(failedRound("office", "node-1", 2))
	b.mustDo(failedRound("home", "node-1", 1))
	b.mustDo(&storev1.ForgetVerifier{Name: "home"})
	b.mustDo(lostHost("node-1", true, true))
	b.mustDo(&storev1.NoteSessions{Kind: EventSessionsRebalanced, Service: "imap", Nodes: []string{"node-1"}, Ended: 20})
	return b.log
}

func (b *testMachine) goldenNodes() {
	for i := range 4 {
		c := claims(allServices...)
		c.Zone, c.Labels, c.Capacity = "a"+nodeID(i % 2)[5:], map[string]string{"disk": "ssd", "rack": nodeID(i)}, uint32(100*i)
		b.register(nodeID(i+1), c)
	}
	b.register("node-5", grouped("imap", "jmap"))
	stays := claims("imap", "jmap")
	stays.Services[0].NeverStop = true
	b.register("node-6", stays)
	b.do(&storev1.RegisterNode{Id: "node-1", Instance: "other"})
	b.do(&storev1.RegisterNode{Id: "Node 1", Instance: "other"})
	b.mustDo(&storev1.NoteAgent{Id: "node-1", Instance: "other", Reason: reasons.Quote("another agent is live")})
	b.do(&storev1.NoteAgent{Id: "node-1", Instance: "other"})
	b.mustDo(&storev1.UpdateNode{Id: "node-2", Region: new("b"), SetLabels: map[string]string{"disk": "hdd", "egress": "yes"}, Capacity: proto.Uint32(7)})
	b.mustDo(&storev1.UpdateNode{Id: "node-2", RemoveLabels: []string{"egress"}})
	b.do(&storev1.UpdateNode{Id: "node-2", ExpectedGeneration: proto.Uint64(99)})
	b.do(&storev1.UpdateNode{Id: "node-9"})
	b.mustDo(&storev1.CordonNode{Id: "node-4", Cordoned: true, Reason: "new disk"})
	b.do(&storev1.RemoveNode{Id: "node-3"})
	b.mustDo(b.state("node-3", v1.NodeState_NODE_STATE_DOWN))
	b.mustDo(&storev1.RemoveNode{Id: "node-3"})
	b.do(&storev1.RegisterNode{Id: "node-3", Instance: instance("node-3")})
}

func (b *testMachine) goldenTopologies() {
	top := withFloor(unified("imap", "jmap"), "imap", 2)
	top.Services[0].DrainTimeout = durationpb.New(90 * time.Second)
	b.topology(top)
	b.do(&storev1.ApplyTopology{Topology: top, ExpectedRevision: proto.Uint64(7)})
	b.do(&storev1.ApplyTopology{Topology: top, Basis: 1})
	b.do(&storev1.ApplyTopology{RollbackTo: 9})
	b.topology(withFloor(unified("imap"), "imap", 1))
	b.mustDo(&storev1.ApplyTopology{RollbackTo: 1, AllowStop: true, AllowShortage: true})
	planned := b.envelope(&storev1.ApplyTopology{Topology: unified("imap")})
	planned.PlanBasis = &storev1.PlanBasis{Revision: 1}
	b.send(planned)
}

func (b *testMachine) goldenWaves() {
	for _, id := range []string{"node-1", "node-2", "node-6"} {
		b.serve(id, "imap", "jmap")
	}
	b.serve("node-5", "imap")
	late := b.reports("node-5", serving, "imap")
	b.mustDo(b.wave(start("node-5", "jmap")))
	b.mustDo(late)
	b.mustDo(b.reports("node-5", serving, "imap", "jmap"))
	b.do(late)
	stale := b.wave(drain("node-1", "imap"))
	b.mustDo(stale)
	b.do(stale)
	b.do(b.wave(drain("node-2", "imap"), drain("node-5", "imap"), drain("node-6", "imap")))
	b.mustDo(b.reports("node-1", drained, "imap"))
	b.mustDo(b.wave(stop("node-1", "imap")))
	b.mustDo(b.wave(drain("node-1", "jmap")))
	b.mustDo(b.wave(undrain("node-1", "jmap")))
	b.do(&storev1.MoveAssignments{TopologyRevision: 1})
	b.mustDo(b.state("node-2", v1.NodeState_NODE_STATE_SUSPECT))
	b.mustDo(b.state("node-2", v1.NodeState_NODE_STATE_DOWN))
	b.register("node-2", claims("imap", "jmap"))
	b.do(&storev1.ReportNode{Id: "node-2", Instance: "other"})
	b.do(&storev1.SetNodeStates{Changes: []*storev1.NodeStateChange{{Id: "node-2", Instance: "other", State: v1.NodeState_NODE_STATE_DOWN}}})
}

func (b *testMachine) goldenRestraints() {
	for _, c := range []*storev1.CreateFreeze{
		freezeOf("f1", "all", time.Minute), freezeOf("f2", "node:node-1", time.Hour), freezeOf("f3", "service:jmap", 2*time.Hour),
		freezeOf("f1", "all", time.Minute), freezeOf("f4", "zone:none", time.Minute), freezeOf("f5", "", 0),
	} {
		b.do(c)
	}
	b.do(b.wave(standIn("node-1", "imap")))
	b.now = b.now.Add(2 * time.Minute)
	b.do(b.wave(standIn("node-1", "imap"), drain("node-5", "jmap")))
	b.mustDo(&storev1.DeleteFreezes{Expired: true})
	b.mustDo(&storev1.DeleteFreezes{Scope: "node:node-1"})
	b.do(&storev1.DeleteFreezes{Id: "f9"})
	many := enterSafeMode(3, false, "node-2", "node-5")
	many.Changes = b.state("node-2", v1.NodeState_NODE_STATE_DOWN).GetChanges()
	b.mustDo(many)
	b.mustDo(enterSafeMode(4, true, "node-2"))
	b.mustDo(&storev1.ExitSafeMode{Reason: "it is real", Duration: durationpb.New(time.Minute)})
	b.do(enterSafeMode(4, false))
	b.do(&storev1.ExitSafeMode{})
	b.now = b.now.Add(2 * time.Minute)
	b.mustDo(enterSafeMode(4, false, "node-2"))
	b.mustDo(exitSafeMode("they were heard"))
	b.register("node-2", claims("imap", "jmap"))
	b.mustDo(b.reports("node-2", serving, "imap", "jmap"))
}

func (b *testMachine) goldenDecisions() {
	b.do(decision("p0", v1.Cause_CAUSE_REPAIR, start("node-1", "imap")))
	top := proto.CloneOf(b.m.State().Topology().GetTopology())
	top.Name, top.Policy = "asking", &v1.Policy{Repair: approve, Rebalance: off}
	b.topology(top)
	b.do(b.settle())
	b.do(&storev1.SettleRollout{Revision: 1, Order: 1})
	b.do(decision("p1", v1.Cause_CAUSE_REBALANCE, start("node-1", "imap")))
	b.do(&storev1.DecidePlan{})
	b.mustDo(decision("p1", v1.Cause_CAUSE_REPAIR, start("node-9", "imap")))
	b.mustDo(b.settle())
	b.mustDo(decision("p2", v1.Cause_CAUSE_REPAIR, standIn("node-1", "imap"), drain("node-6", "jmap")))
}

func (b *testMachine) goldenFailover() {
	b.mustDo(b.wave(standIn("node-1", "imap")))
	report := b.reports("node-1", failing, "imap")
	report.HostFreeze = "by hand"
	b.mustDo(report)
	b.do(b.wave(stop("node-1", "imap")))
	b.mustDo(b.reports("node-1", failing, "imap"))
	b.mustDo(b.wave(stop("node-1", "imap")))
	b.do(b.wave(poolChange("node-2", "jmap", "", true)))
	b.do(b.wave(drain("node-6", "imap")))
	b.mustDo(drainOf("node-5", time.Minute))
	b.mustDo(&storev1.DeleteFreezes{Id: "f3"})
	b.mustDo(b.wave(poolChange("node-2", "jmap", "", true), drain("node-5", "jmap")))
	b.mustDo(&storev1.DrainNode{Id: "node-5"})
	b.do(drainOf("node-9", 0))
	b.register("node-7", observing("imap", "webdav"))
	b.mustDo(b.reports("node-7", serving, "imap", "webdav"))
	b.do(drainOf("node-7", 0))
	b.do(b.wave(drain("node-7", "imap")))
	b.mustDo(b.reports("node-7", serving, "imap"))
	b.mustDo(&storev1.ActivateNode{Id: "node-7", AllowStop: true})
	b.do(&storev1.ActivateNode{Id: "node-6", Observe: true})
	newer := b.reports("node-6", serving, "imap", "jmap")
	newer.ReportedGeneration, newer.Ahead = 40, &v1.SetVersion{Epoch: 7, Generation: 40}
	b.mustDo(newer)
	b.mustDo(&storev1.AdoptNode{Id: "node-6"})
	b.do(&storev1.AdoptNode{Id: "node-6"})
	b.do(&storev1.RetryNode{Id: "node-6", Service: "imap"})
	b.mustDo(b.reports("node-1", failing, "jmap"))
	b.mustDo(&storev1.RetryNode{Id: "node-1"})
	b.goldenQueueMove()
	b.mustDo(&storev1.RevokeCertificates{Party: "user/ann"})
	b.mustDo(&storev1.NoteAccess{Kind: EventSnapshotSaved, Address: "192.0.2.1"})
	b.do(&storev1.ReplaceNode{Id: "node-2"})
	b.mustDo(&storev1.ReplaceNode{Id: "node-2", Force: true})
	b.do(&storev1.RegisterNode{Id: "node-2", Instance: instance("node-2"), Claims: claims("imap", "jmap")})
	b.mustDo(&storev1.RegisterNode{Id: "node-2", Instance: "next", Claims: claims("imap", "jmap")})
	b.mustDo(&storev1.RaiseEpoch{Epoch: b.m.State().Cluster().GetEpoch() + 1, Reason: reasons.Quote("restored")})
	b.do(&storev1.RaiseEpoch{Epoch: 1})
	b.do(b.wave(drain("node-6", "jmap")))
	b.mustDo(b.reports("node-1", serving, "imap", "jmap"))
	b.mustDo(&storev1.RegisterNode{Id: "node-8", Instance: "i", Claims: claims("imap"), ReportedGeneration: 9})
	first := b.reports("node-8", serving, "imap")
	first.ReportedGeneration = 9
	b.mustDo(first)
}

func (b *testMachine) goldenRollouts() {
	for _, n := range b.m.State().Nodes() {
		if n.GetUnconfirmed() {
			b.mustDo(b.reports(n.GetId(), serving, "imap"))
		}
	}
	b.mustDo(b.settle())
	b.do(&storev1.PauseRollout{Paused: true})
	for i := range 4 {
		c := claimsWithStore(node.Local, "imap", "webdav")
		c.Zone = []string{"c1", "d1"}[i%2]
		b.register(nodeID(i+11), c)
	}
	top := unified("imap", "webdav")
	top.Services = []*v1.Service{
		{Name: "imap", Floor: proto.Uint32(1), Floors: []*v1.Floor{{Min: 1, Per: "zone"}, {Min: 1, Where: labels("zone", "c1")}}},
		{Name: "webdav", Floor: proto.Uint32(0)},
	}
	top.Policy = &v1.Policy{Rollout: &v1.RolloutPolicy{Canary: 1, Bake: durationpb.New(time.Minute)}}
	b.topology(top)
	first := b.wave(start("node-11", "imap"), start("node-11", "webdav"))
	for _, m := range first.GetNodes()[0].GetMoves() {
		rebalance(m)
	}
	b.mustDo(withParts(first, inZone("c1"), inZone("d1")))
	b.mustDo(b.reports("node-11", serving, "imap", "webdav"))
	b.do(withParts(b.wave(), &storev1.FloorInForce{Service: "imap", Where: labels("rack", "1")}))
	b.do(b.settle())
	well := b.settleCanary()
	well.HealthyTime = timestamppb.New(b.now)
	b.mustDo(well)
	b.mustDo(&storev1.PauseRollout{Paused: true, Reason: "lunch"})
	b.do(b.settleCanary())
	b.do(b.settle())
	b.mustDo(&storev1.PauseRollout{Reason: "after lunch"})
	b.do(&storev1.PauseRollout{})
	stale := b.settleCanary()
	stale.Revision--
	b.do(stale)
	failed := b.settleCanary()
	failed.Failure = reasons.Quote("node-11 is down")
	b.mustDo(failed)
	b.mustDo(&storev1.PauseRollout{Reason: "it was the switch"})
	passed := b.settleCanary()
	passed.Passed = true
	b.mustDo(passed)
	b.mustDo(&storev1.UpdateNode{Id: "node-12", Zone: new("c1")})
	b.mustDo(b.wave(start("node-13", "imap")))
	b.mustDo(b.reports("node-13", serving, "imap"))
	b.mustDo(&storev1.UpdateNode{Id: "node-13", Zone: new("d1")})
	b.do(b.wave(drain("node-11", "imap")))
	belowFloor := b.wave(drain("node-11", "imap"))
	belowFloor.AllowBelowFloor = true
	b.do(belowFloor)
	b.mustDo(&storev1.ApplyTopology{Topology: top, Source: []byte("name: unified"), AllowBelowFloor: true})
	b.mustDo(belowFloor)
	b.mustDo(&storev1.AbortRollout{Reason: "enough"})
	b.do(&storev1.AbortRollout{})
	b.mustDo(b.settle())
	b.do(&storev1.AbortRollout{})
	reverts := proto.CloneOf(top)
	reverts.Name, reverts.Policy.Rollout.OnFail = "reverts", v1.OnFail_ON_FAIL_REVERT
	reverts.Pools = append(reverts.Pools, &v1.Pool{Name: "more", Services: []string{"webdav"}, Size: &v1.Pool_Count{Count: 1}, Shared: true})
	reverts.Survives = &v1.Survives{Nodes: 1}
	b.topology(reverts)
	failed = b.settleCanary()
	failed.Failure = reasons.Quote("webdav did not start")
	b.mustDo(failed)
	// The last rollout is still in progress, so that the snapshot contains all
	// its fields.
	b.topology(top)
	b.mustDo(drainOf("node-12", time.Hour))
}

func (b *testMachine) goldenMaintenance() {
	b.do(&storev1.AbortMaintenance{})
	b.do(&storev1.StartMaintenance{Nodes: []string{"node-5"}})
	settings := &v1.MaintenanceSettings{Work: maintenance.Command}
	run := b.mustDo(&storev1.StartMaintenance{Nodes: []string{"node-5", "node-6"}, Settings: settings, Reason: "kernel"}).GetIndex()
	b.do(&storev1.StartMaintenance{Nodes: []string{"node-5"}, Settings: settings})
	for phase := maintenance.Pending; phase < maintenance.Baking; phase++ {
		b.mustDo(&storev1.AskMaintenance{Run: run})
		b.do(&storev1.AdvanceMaintenance{Run: run, Node: "node-5", Phase: phase, NextPhase: phase + 1})
		b.do(&storev1.ReportMaintenance{Run: run, Node: "node-5", Outcome: v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_SUCCEEDED})
	}
	b.do(&storev1.ResumeMaintenance{})
	b.mustDo(&storev1.AskMaintenance{Run: run, Leave: true})
	b.mustDo(&storev1.ResumeMaintenance{})
	b.do(&storev1.AskMaintenance{Run: run})
	b.mustDo(&storev1.AbortMaintenance{Reason: "enough"})
}

func (b *testMachine) goldenRequests() {
	for _, env := range []*storev1.Envelope{
		b.request(requestID(1), operator, "1"), b.request(requestID(1), operator, "1"), b.request(requestID(1), operator, "2"),
		b.request("odd", operator, "1"), b.request(requestID(2), "roster://example/admin/bob", "3"),
	} {
		b.send(env)
	}
	if _, err := b.apply(
		b.envelope(&storev1.CordonNode{Id: "node-4"}), b.request(requestID(3), operator, "4"), b.envelope(&storev1.RemoveNode{Id: "node-4", Force: true}),
	); err != nil {
		b.t.Fatal(err)
	}
}
