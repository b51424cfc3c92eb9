//go:build freeze

package fsm

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/health"
	"roster/internal/maintenance"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// applyRareCasesOfSchema4 reaches the rules of schema 4 that the tests of its release left out.
func applyRareCasesOfSchema4(t *testing.T) {
	applyEvidence(t)
	applyOldEvidence(t)
	applyFullTables(t)
	applyIncidentSteps(t)
	applyKeptQueues(t)
	applyMovesWithoutAWay(t)
	applyFailingStarts(t)
}

func (b *testMachine) verifierRound(name string, results ...*v1.VerifyResult) {
	b.now = b.now.Add(time.Minute)
	round := &v1.VerifyRound{StartTime: timestamppb.New(b.now), Results: results}
	b.do(&storev1.ReportVerifier{Name: name, Interval: durationpb.New(time.Minute), Round: round})
}

// applyEvidence begins a maintenance after each kind of evidence, since it stores what is known then.
func applyEvidence(t *testing.T) {
	const passed, failed, notTried = v1.VerifyOutcome_VERIFY_OUTCOME_PASSED, v1.VerifyOutcome_VERIFY_OUTCOME_FAILED, v1.VerifyOutcome_VERIFY_OUTCOME_NOT_TRIED
	b := served(t, claims("imap"), "imap")
	b.register("node-3", claims("imap"))
	beginWork := func() {
		b.mustDo(&storev1.StartMaintenance{Nodes: []string{"node-1"}, Settings: &v1.MaintenanceSettings{Work: maintenance.Restart}})
		b.mustDo(&storev1.AbortMaintenance{})
	}
	on := func(node string, outcome v1.VerifyOutcome) *v1.VerifyResult {
		return &v1.VerifyResult{Node: node, Service: "imap", Outcome: outcome}
	}
	hindered := func(node string, obstacle v1.VerifyObstacle) *v1.VerifyResult {
		return &v1.VerifyResult{Node: node, Service: "imap", Outcome: notTried, Obstacle: obstacle}
	}
	for _, results := range [][]*v1.VerifyResult{
		{on("node-1", passed), on("node-2", passed), on("node-3", passed)},
		{on("node-1", failed), on("node-2", passed), on("node-3", failed), {Via: "mail.example.org", Service: "imap", Outcome: failed}},
		{{Node: "node-1", Service: "imap", Outcome: failed, Step: v1.VerifyStep_VERIFY_STEP_ARRIVE}, on("node-2", notTried)},
		{hindered("node-1", v1.VerifyObstacle_VERIFY_OBSTACLE_UNREACHABLE), hindered("node-2", v1.VerifyObstacle_VERIFY_OBSTACLE_UNTRUSTED)},
	} {
		for range 2 {
			b.verifierRound("probe-1", results...)
			beginWork()
		}
	}
	b.mustDo(&storev1.ReportRenderer{Name: "lb-1", Unusable: []*v1.UnusableServers{{Service: "imap", Nodes: []string{"node-1", "node-3", "node-9"}, Error: "refused"}}})
	beginWork()

	// This round is older than the start of the service.
	b.now = b.now.Add(time.Minute)
	b.serve("node-3", "imap")
	round := &v1.VerifyRound{StartTime: timestamppb.New(b.now), Results: []*v1.VerifyResult{on("node-1", passed), on("node-3", failed)}}
	b.mustDo(&storev1.ReportVerifier{Name: "probe-1", Interval: durationpb.New(time.Minute), Age: durationpb.New(time.Minute), Round: round})
	beginWork()
}

// applyOldEvidence begins a maintenance after a restart of the service that a balancer could not use.
func applyOldEvidence(t *testing.T) {
	b := initialised(t)
	b.topology(withFloor(withFloor(unified("imap", "jmap"), "imap", 0), "jmap", 0))
	b.register("node-1", grouped("imap", "jmap"))
	b.serve("node-1", "imap")
	b.mustDo(&storev1.ReportRenderer{Name: "lb-1", Unusable: []*v1.UnusableServers{{Service: "imap", Nodes: []string{"node-1"}}}})
	b.now = b.now.Add(time.Minute)
	b.mustDo(b.wave(start("node-1", "jmap")))
	b.mustDo(b.reports("node-1", v1.ServiceState_SERVICE_STATE_SERVING, "imap", "jmap"))
	b.mustDo(&storev1.StartMaintenance{Nodes: []string{"node-1"}, Settings: &v1.MaintenanceSettings{Work: maintenance.Restart}})
}

// applyFullTables lets one caller take every place for verifiers, and every place for renderers.
func applyFullTables(t *testing.T) {
	b := initialised(t)
	for i := range standardLimits.verifiers + 1 {
		b.verifierRound(fmt.Sprint("probe-", i))
	}
	b = initialised(t)
	for i := range standardLimits.renderers + 1 {
		b.do(&storev1.ReportRenderer{Name: fmt.Sprint("lb-", i)})
	}
}

// applyIncidentSteps notes an incident that gets worse, and then quiet.
func applyIncidentSteps(t *testing.T) {
	b := initialised(t)
	now := timestamppb.New(b.now)
	period := &v1.IncidentPeriod{StartTime: now, Effect: reasons.Quote("an effect")}
	incident := &v1.Incident{Id: 1, StartTime: now, Causes: []*v1.Reason{reasons.Quote("a cause")}, Periods: []*v1.IncidentPeriod{period}}
	b.mustDo(&storev1.NoteIncident{Incident: incident, Begins: true})
	b.mustDo(&storev1.NoteIncident{Incident: incident, Worsens: true})
	period.EndTime = now
	b.mustDo(&storev1.NoteIncident{Incident: incident})
}

// withQueues returns a cluster in which a maintenance drains node-1, and node-2 sends. change edits the report of node-1.
func withQueues(t *testing.T, queue v1.MaintenanceQueue, endpoint *v1.Endpoint, change func(*storev1.ReportNode)) (b *testMachine, run uint64) {
	const service = "smtp-outbound"
	b = initialised(t)
	b.topology(unified(service))
	for _, id := range []string{"node-1", "node-2"} {
		c := &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: service, Daemon: "postfix", LocalQueue: true, Endpoints: []*v1.Endpoint{endpoint}}}}
		b.mustDo(&storev1.RegisterNode{Id: id, Instance: instance(id), Claims: c, Capability: 4})
	}
	b.serve("node-2", service)
	b.mustDo(&storev1.StartMaintenance{Nodes: []string{"node-1"}, Settings: &v1.MaintenanceSettings{Work: maintenance.Restart, Queue: queue}})
	run = b.m.State().Maintenance().GetRun()
	b.mustDo(&storev1.AdvanceMaintenance{Run: run, Node: "node-1", Phase: maintenance.Pending, NextPhase: maintenance.Draining})
	r := b.reports("node-1", v1.ServiceState_SERVICE_STATE_DRAINED, service)
	r.Reports[0].Sessions, r.Reports[0].QueuedMessages, r.Reports[0].QueueKept = new(uint32(0)), new(uint32(3)), true
	r.Daemons = []*v1.DaemonReport{{Name: "postfix", MovesQueue: true}}
	change(r)
	b.mustDo(r)
	return b, run
}

// applyKeptQueues asks for the grant of a node whose maintenance keeps its mail, and of one that waits for it.
func applyKeptQueues(t *testing.T) {
	for _, change := range []func(*storev1.ReportNode){
		func(*storev1.ReportNode) {},
		func(r *storev1.ReportNode) { r.Reports[0].QueuedMessages = nil },
		func(r *storev1.ReportNode) { r.Reports[0].QueueKept = false },
		func(r *storev1.ReportNode) { r.Reports[0].Sessions = new(uint32(1)) },
		func(r *storev1.ReportNode) { r.Daemons[0].DeliveriesUnknown = true },
	} {
		for _, queue := range []v1.MaintenanceQueue{maintenance.KeepQueue, maintenance.WaitForQueue} {
			b, run := withQueues(t, queue, &v1.Endpoint{Host: "127.0.0.1", Port: 25}, change)
			b.mustDo(&storev1.AskMaintenance{Run: run})
			b.do(&storev1.AdvanceMaintenance{Run: run, Node: "node-1", Phase: maintenance.Draining, NextPhase: maintenance.Working})
		}
	}
}

// applyMovesWithoutAWay moves a queue to a node that has no plain SMTP port.
func applyMovesWithoutAWay(t *testing.T) {
	b, run := withQueues(t, maintenance.MoveQueue, &v1.Endpoint{Host: "mail.example.org", Port: 465, Tls: v1.Tls_TLS_IMPLICIT}, func(*storev1.ReportNode) {})
	move := &storev1.MoveQueue{Id: "node-1", Daemon: "postfix", To: "node-2"}
	b.do(&storev1.AdvanceMaintenance{Run: run, Node: "node-1", Phase: maintenance.Draining, NextPhase: maintenance.Draining, MoveQueue: move})
	b.do(move)
}

// applyFailingStarts gives an order while a pool has a node too many, whose check fails. If it has failed
// since the start beside a ready peer, that node loses its slot sooner, and so does not count for the pool's size.
func applyFailingStarts(t *testing.T) {
	for _, c := range []struct{ alone, long, wasReady bool }{{}, {alone: true}, {long: true}, {alone: true, wasReady: true}} {
		for _, wait := range []time.Duration{5 * time.Second, 30 * time.Second, 2 * time.Minute} {
			b := initialised(t)
			b.nodes(3)
			top := scaled(1, 3)
			top.Policy = &v1.Policy{Rebalance: v1.Automation_AUTOMATION_APPROVE, DownAfter: durationpb.New(10 * time.Second), ReplaceAfter: durationpb.New(10 * time.Second)}
			b.topology(top)
			b.serve("node-1", "imap")
			b.mustDo(b.wave(start("node-2", "imap")))
			if c.wasReady {
				b.mustDo(b.reports("node-2", v1.ServiceState_SERVICE_STATE_SERVING, "imap"))
			}
			r := b.reports("node-2", v1.ServiceState_SERVICE_STATE_SERVING, "imap")
			r.Reports[0].CheckFailed, r.Reports[0].RefusesClients, r.Reports[0].CheckFailedLong = true, c.alone, c.long
			r.Reports[0].Signals = []*v1.Signal{{Name: health.Works, Value: health.False}}
			b.mustDo(r)
			b.settleOrder()
			b.now = b.now.Add(wait)
			b.mustDo(drainOf("node-3", time.Hour))
		}
	}
}
