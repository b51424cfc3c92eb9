package fsm

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/schema"
	"roster/internal/maintenance"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

const noDeadline = -1

// maintained is a cluster whose maintenance allows an hour for the drain of its empty node.
type maintained struct {
	*testMachine
	id uint64
}

func startMaintained(t *testing.T) maintained {
	b := initialised(t)
	b.nodes(1)
	settings := &v1.MaintenanceSettings{Work: maintenance.Command, DrainTimeout: durationpb.New(time.Hour)}
	return maintained{b, b.mustDo(&storev1.StartMaintenance{Nodes: []string{"node-1"}, Settings: settings}).GetIndex()}
}

func (m maintained) enter(phase v1.MaintenancePhase) {
	m.t.Helper()
	m.mustDo(&storev1.AskMaintenance{Run: m.id})
	m.mustDo(&storev1.AdvanceMaintenance{Run: m.id, Node: "node-1", Phase: phase - 1, NextPhase: phase})
}

func (b *testMachine) firstNodesDrain() *v1.NodeDrain {
	return b.m.State().Node("node-1").GetSettings().GetDrain()
}

func TestADrainByHandAndAMaintenanceKeepTheEarlierDeadlineInEitherOrder(t *testing.T) {
	for byHand, want := range map[time.Duration]time.Duration{noDeadline: time.Hour, 2 * time.Hour: time.Hour, time.Minute: time.Minute} {
		for _, handFirst := range []bool{true, false} {
			m := startMaintained(t)
			if handFirst {
				m.mustDo(drainOf("node-1", byHand))
				m.enter(maintenance.Draining)
			} else {
				m.enter(maintenance.Draining)
				m.mustDo(drainOf("node-1", byHand))
			}
			got := m.firstNodesDrain()
			if left := got.GetDeadlineTime().AsTime().Sub(m.now).Round(time.Minute); left != want || got.GetMaintenance() != m.id {
				t.Errorf("%s by hand, first %v: the drain is %v, want %s and the id %d", byHand, handFirst, got, want, m.id)
			}
		}
	}
}

func TestADrainByHandOutlastsTheMaintenance(t *testing.T) {
	for name, end := range map[string]func(maintained){
		"done": func(m maintained) {
			m.enter(maintenance.Working)
			m.mustDo(&storev1.ReportMaintenance{Run: m.id, Node: "node-1", Outcome: v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_SUCCEEDED})
			m.enter(maintenance.Baking)
		},
		"aborted": func(m maintained) { m.mustDo(&storev1.AbortMaintenance{}) },
	} {
		m := startMaintained(t)
		m.enter(maintenance.Draining)
		m.mustDo(drainOf("node-1", noDeadline))
		m.refuse(reasons.ChangedWhilePlanning, &storev1.AdvanceMaintenance{Run: m.id, Node: "node-1", GiveBack: true})
		end(m)
		if got := m.firstNodesDrain(); got == nil || got.GetMaintenance() != 0 {
			t.Errorf("%s: the drain is %v, want that of the operator", name, got)
		}
	}
}

func TestADrainByHandLeavesTheGrantOfAnAbortedMaintenanceOpen(t *testing.T) {
	m := startMaintained(t)
	m.enter(maintenance.Draining)
	m.enter(maintenance.Working)
	m.mustDo(&storev1.AbortMaintenance{})
	m.mustDo(drainOf("node-1", noDeadline))
	if s := m.m.State(); !maintenance.MayRunOn(s.Maintenance(), s.Node("node-1")) {
		t.Error("the command counts as ended")
	}
}

func TestASecondDrainKeepsWhatItDoesNotNameSinceSchema4(t *testing.T) {
	for schema, keeps := range map[uint32]bool{schema.Third: false, schema.Fourth: true} {
		b := initialised(t)
		b.schema = schema
		b.nodes(1)
		b.mustDo(drainOf("node-1", time.Hour))
		first := b.firstNodesDrain()
		b.mustDo(&storev1.DrainNode{Id: "node-1", Drained: true})
		if got := b.firstNodesDrain(); proto.Equal(got, first) != keeps {
			t.Errorf("schema %d: the drain is %v, and was %v", schema, got, first)
		}
	}
}
