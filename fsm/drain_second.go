package fsm

import (
	"cmp"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	v1 "roster/proto/roster/v1"
)

// A node has one drain, which an operator and a maintenance can both order. Since schema 4, the
// second order adds to the first.

// addOperatorsDrain returns the drain of a drained node after an operator's order. The order keeps
// what it does not name. It cannot extend the deadline of a maintenance, which fails at that time.
func addOperatorsDrain(old, order *v1.NodeDrain) *v1.NodeDrain {
	both := proto.CloneOf(order)
	both.Reason = cmp.Or(order.GetReason(), old.GetReason())
	both.DeadlineTime = cmp.Or(order.GetDeadlineTime(), old.GetDeadlineTime())
	if old.GetMaintenance() != 0 {
		both.Maintenance, both.OutlastsMaintenance = old.GetMaintenance(), true
		both.DeadlineTime = earlierDeadline(old, order)
	}
	return both
}

// addMaintenancesDrain returns an operator's drain after a maintenance has taken its node. It does not
// add an accepted outage, because the maintenance could not end that by giving the node back.
func addMaintenancesDrain(old, order *v1.NodeDrain) *v1.NodeDrain {
	both := proto.CloneOf(old)
	both.Maintenance, both.OutlastsMaintenance = order.GetMaintenance(), true
	both.DeadlineTime = earlierDeadline(old, order)
	return both
}

// earlierDeadline returns the earlier deadline of two drains, or nil if neither has one.
func earlierDeadline(a, b *v1.NodeDrain) *timestamppb.Timestamp {
	first, second := a.GetDeadlineTime(), b.GetDeadlineTime()
	if first == nil || second == nil {
		return cmp.Or(first, second)
	}
	if second.AsTime().Before(first.AsTime()) {
		return second
	}
	return first
}

// withOperatorsDrainOnly returns the settings of a node whose drain a maintenance no longer needs.
func withOperatorsDrainOnly(before *v1.NodeSettings) *v1.NodeSettings {
	after := copySettings(before)
	after.Drain = proto.CloneOf(before.GetDrain())
	after.Drain.Maintenance, after.Drain.OutlastsMaintenance = 0, false
	return after
}
