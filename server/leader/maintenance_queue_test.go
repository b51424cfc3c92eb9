package leader

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/rollout"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// withQueue returns the view of a maintenance with a deadline of a minute, and a drained node with users and mail.
func (s *site) withQueue(choice v1.MaintenanceQueue, messages uint32) (*maintenanceView, *v1.Node) {
	state := s.Machine.State()
	v := newMaintenanceView(s.t.Context(), state, state.Effective(), s, s.now())
	v.m = &v1.Maintenance{Settings: &v1.MaintenanceSettings{Queue: choice, DrainTimeout: durationpb.New(time.Minute)}}
	n := node.Copy(state.Node("n2"))
	n.Settings, n.Assignments, n.UserGroups = &v1.NodeSettings{Drain: &v1.NodeDrain{}}, nil, 10
	n.Reports = []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_DRAINING, QueuedMessages: &messages}}
	return v, n
}

func TestOnlyUsersMayPassTheDeadline(t *testing.T) {
	inSite(t, 5, 3, fiveOfWhichFour, func(s *site) {
		for messages, more := range map[uint32]time.Duration{0: usersMoveWithin, 18: 0} {
			v, n := s.withQueue(maintenance.WaitForQueue, messages)
			if got := v.limit(maintenance.Draining, n) + v.draining(nil, n).overtime; got != time.Minute+rollout.StopGrace+more {
				s.t.Errorf("with %d messages, the drain may take %s", messages, got)
			}
		}
	})
}

func TestThePlanSaysWhatHappensToEachQueue(t *testing.T) {
	inSite(t, 5, 3, fiveOfWhichFour, func(s *site) {
		for _, c := range []struct {
			choice               v1.MaintenanceQueue
			messages, capability uint32
			code, why            string
		}{
			{maintenance.WaitForQueue, 0, 4, "", ""},
			{maintenance.WaitForQueue, 18, 4, reasons.QueueHoldsWork, "wait"},
			{maintenance.KeepQueue, 18, 4, reasons.QueueKept, ""},
			{maintenance.KeepQueue, 18, 4, reasons.QueueHoldsWork, "deliveries"},
			{maintenance.MoveQueue, 18, 4, reasons.QueueHoldsWork, "target"},
		} {
			v, n := s.withQueue(c.choice, c.messages)
			n.AgentCapability = c.capability
			if c.why == "deliveries" {
				n.Daemons = []*v1.DaemonReport{{DeliveriesUnknown: true}}
			}
			if got := v.queueNotice(n); got.GetCode() != c.code || got.GetArgs()["why"] != c.why {
				s.t.Errorf("%+v: %v", c, got)
			}
		}
	})
}
