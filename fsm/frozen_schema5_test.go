//go:build freeze

package fsm

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/maintenance"
	"roster/internal/users/usergroup"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// applyRareCasesOfSchema5 reaches the rules of schema 5 that the tests of its release left out.
func applyRareCasesOfSchema5(t *testing.T) {
	applySlotsOfBakes(t)
	applyOwnersOfMailboxes(t)
	applySlowStarts(t)

	b := initialised(t)
	for _, count := range []int{maxNotedNodes, maxNotedNodes + 1} {
		note := &storev1.NoteSessions{Kind: EventSessionsRebalancing, Service: "imap"}
		for i := range count {
			note.Nodes = append(note.Nodes, fmt.Sprint("node-", i))
		}
		b.do(note)
	}
}

// applySlotsOfBakes begins the bake of a node that a spare has replaced, and of one that none has.
func applySlotsOfBakes(t *testing.T) {
	for _, replaced := range []bool{true, false} {
		b := initialised(t)
		b.nodes(3)
		b.topology(withFloor(scaled(1, 3), "imap", 0))
		b.serve("node-1", "imap")
		b.serve("node-2", "imap")
		b.now = b.now.Add(time.Minute)
		var run uint64
		advance := func(from, to v1.MaintenancePhase) {
			b.mustDo(&storev1.AdvanceMaintenance{Run: run, Node: "node-1", Phase: from, NextPhase: to})
		}
		begin := func() {
			b.mustDo(&storev1.StartMaintenance{Nodes: []string{"node-1"}, Settings: &v1.MaintenanceSettings{Work: maintenance.Command}})
			run = b.m.State().Maintenance().GetRun()
			advance(maintenance.Pending, maintenance.Draining)
		}
		grant := func() {
			b.mustDo(b.reports("node-1", v1.ServiceState_SERVICE_STATE_STOPPED, "imap"))
			b.mustDo(&storev1.AskMaintenance{Run: run})
			advance(maintenance.Draining, maintenance.Working)
		}
		begin()
		if replaced {
			b.serve("node-3", "imap")
		}
		b.mustDo(b.wave(drain("node-1", "imap")))
		b.mustDo(b.wave(stop("node-1", "imap")))
		grant()
		// The second maintenance takes the pools over from the first.
		b.mustDo(&storev1.AbortMaintenance{})
		begin()
		grant()
		b.mustDo(&storev1.ReportMaintenance{Run: run, Node: "node-1", Outcome: v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_SUCCEEDED})
		advance(maintenance.Returning, maintenance.Baking)
	}
}

// applyOwnersOfMailboxes reports rounds of a verifier whose mailbox has an owner, and begins a maintenance after each.
func applyOwnersOfMailboxes(t *testing.T) {
	const passed, failed, notTried = v1.VerifyOutcome_VERIFY_OUTCOME_PASSED, v1.VerifyOutcome_VERIFY_OUTCOME_FAILED, v1.VerifyOutcome_VERIFY_OUTCOME_NOT_TRIED
	const byName = v1.Grouping_GROUPING_BY_NAME
	all := usergroup.All().Bytes()
	b := served(t, grouped("imap"), "imap")
	for _, id := range []string{"node-1", "node-2"} {
		r := b.reports(id, v1.ServiceState_SERVICE_STATE_SERVING, "imap")
		r.Daemons = []*v1.DaemonReport{{Name: grouped("imap").GetServices()[0].GetDaemon(), Users: &v1.UserReport{
			Store: "nfs", Ticket: id, Address: id, Grouping: byName, Guard: &v1.UserGuard{Proven: true},
		}}}
		b.mustDo(r)
	}
	b.mustDo(&storev1.PutUserTable{Table: &v1.UserTable{Store: "nfs", Epoch: b.m.State().Cluster().GetEpoch(), Version: 1, Grouping: byName, Hosts: []*v1.UserHost{
		{Node: "node-1", Ticket: "node-1", Address: "node-1", Routed: all, Owned: all, Open: all},
		{Node: "node-2", Ticket: "node-2", Address: "node-2"},
	}}})
	for _, outcomes := range [][2]v1.VerifyOutcome{{passed, passed}, {passed, failed}, {failed, failed}, {passed, passed}, {notTried, notTried}} {
		for range 2 {
			b.now = b.now.Add(time.Minute)
			round := &v1.VerifyRound{StartTime: timestamppb.New(b.now)}
			for i, outcome := range outcomes {
				round.Results = append(round.Results, &v1.VerifyResult{Node: nodeID(i + 1), Service: "imap", Outcome: outcome, Step: v1.VerifyStep_VERIFY_STEP_LOGIN})
			}
			mailboxes := []*v1.VerifyMailbox{{Store: "nfs", Groups: usergroup.All().First(1).Bytes()}}
			b.mustDo(&storev1.ReportVerifier{Name: "probe-1", Interval: durationpb.New(time.Minute), Round: round, Mailboxes: mailboxes})
			b.do(&storev1.StartMaintenance{Nodes: []string{"node-2"}, Settings: &v1.MaintenanceSettings{Work: maintenance.Restart}})
			b.do(&storev1.AbortMaintenance{})
		}
	}
}

// applySlowStarts gives an order while a pool has a node too many, which still starts. It counts for
// the pool's size until the time that its start is known to need has passed.
func applySlowStarts(t *testing.T) {
	for _, needs := range []time.Duration{0, 2 * time.Minute, time.Hour} {
		for _, wait := range []time.Duration{90 * time.Second, 4 * time.Minute, 6 * time.Minute} {
			b := initialised(t)
			b.nodes(3)
			top := scaled(1, 3)
			top.Policy = &v1.Policy{Rebalance: v1.Automation_AUTOMATION_APPROVE, DownAfter: durationpb.New(10 * time.Second), ReplaceAfter: durationpb.New(10 * time.Second)}
			b.topology(top)
			b.serve("node-1", "imap")
			b.mustDo(b.wave(start("node-2", "imap")))
			r := b.reports("node-2", v1.ServiceState_SERVICE_STATE_STARTING, "imap")
			r.Reports[0].StartDuration = durationpb.New(needs)
			b.mustDo(r)
			b.settleOrder()
			b.now = b.now.Add(wait)
			b.mustDo(drainOf("node-3", time.Hour))
		}
	}
}
