// Package maintenance owns the rules of a maintenance that the state machine, the leader and
// status share: its settings, its phases, and which hosts the members' quorum can spare.
//
// The package must not know how records are stored or who decides. It is pure: it takes the time
// as an argument and changes no message. A change of what Apply calls needs a schema. Begin
// reading at [Quorum].
package maintenance

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/proto/duration"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// The phases of a node.
const (
	Pending   = v1.MaintenancePhase_MAINTENANCE_PHASE_PENDING
	Draining  = v1.MaintenancePhase_MAINTENANCE_PHASE_DRAINING
	Working   = v1.MaintenancePhase_MAINTENANCE_PHASE_WORKING
	Returning = v1.MaintenancePhase_MAINTENANCE_PHASE_RETURNING
	Baking    = v1.MaintenancePhase_MAINTENANCE_PHASE_BAKING
	Done      = v1.MaintenancePhase_MAINTENANCE_PHASE_DONE
)

// The kinds of work.
const (
	Restart = v1.MaintenanceWork_MAINTENANCE_WORK_RESTART
	Command = v1.MaintenanceWork_MAINTENANCE_WORK_COMMAND
	Reboot  = v1.MaintenanceWork_MAINTENANCE_WORK_REBOOT
)

// The states of a maintenance that has not ended.
const (
	Running = v1.MaintenanceState_MAINTENANCE_STATE_RUNNING
	Stopped = v1.MaintenanceState_MAINTENANCE_STATE_STOPPED
)

// Apply reads these values, so a change needs a new schema.
const (
	// MaxNodes is the most nodes of one maintenance.
	MaxNodes = 2000
	// ConnectedFor is how long a caller counts as connected after it has asked for nodes.
	ConnectedFor = 15 * time.Second
	// DefaultBake is the bake time if the operator names none.
	DefaultBake = time.Minute
	// DefaultBakeWithoutDrain is shorter, since the node needs no time to get its clients back.
	DefaultBakeWithoutDrain = 10 * time.Second
	// DefaultReturn is how long a host may be away if the operator names no time.
	DefaultReturn = 15 * time.Minute

	longestSetting = 30 * 24 * time.Hour
)

// Settings checks the operator's settings, and returns them with all defaults.
func Settings(s *v1.MaintenanceSettings) (*v1.MaintenanceSettings, error) {
	check := func(name string, d *durationpb.Duration, least time.Duration) error {
		if d == nil || d.CheckValid() == nil && d.AsDuration() >= least && d.AsDuration() <= longestSetting {
			return nil
		}
		return fmt.Errorf("%s is %s; fix: give one from %s to %s", name, duration.Text(d.AsDuration()), duration.Text(least), duration.Text(longestSetting))
	}
	err := cmp.Or(check("bake_duration", s.GetBakeDuration(), 0), check("drain_timeout", s.GetDrainTimeout(), time.Second),
		check("return_timeout", s.GetReturnTimeout(), time.Second))
	if !slices.Contains([]v1.MaintenanceWork{Restart, Command, Reboot}, s.GetWork()) {
		err = errors.New("settings.work is missing or unknown; fix: use restart, command or reboot")
	}
	if code := s.GetNoRebootCode(); code > 254 || code > 0 && s.GetWork() != Reboot {
		err = fmt.Errorf("no_reboot_code is %d; fix: give one from 1 to 254, and only for a reboot", code)
	}
	queue := s.GetQueue()
	if queue == v1.MaintenanceQueue_MAINTENANCE_QUEUE_WAIT {
		queue = WaitForQueue
	}
	if !slices.Contains([]v1.MaintenanceQueue{WaitForQueue, KeepQueue, MoveQueue}, queue) {
		err = errors.New("settings.queue is unknown; fix: use wait, keep or move")
	}
	bake := DefaultBake
	if s.GetNoDrain() {
		bake = DefaultBakeWithoutDrain
	}
	return &v1.MaintenanceSettings{
		Work: s.GetWork(), MaxNodes: max(1, s.GetMaxNodes()), DrainTimeout: s.GetDrainTimeout(), AllowStop: s.GetAllowStop(),
		BakeDuration:  cmp.Or(s.GetBakeDuration(), durationpb.New(bake)),
		ReturnTimeout: cmp.Or(s.GetReturnTimeout(), durationpb.New(DefaultReturn)),
		NoRebootCode:  s.GetNoRebootCode(),
		Queue:         queue,
		NoDrain:       s.GetNoDrain(),
		Undo:          s.GetUndo(),
	}, cmp.Or(err, checkInPlace(s))
}

// Active reports whether a maintenance runs or has stopped. m may be nil.
func Active(m *v1.Maintenance) bool { return m.GetState() == Running || m.GetState() == Stopped }

// Find returns the entry of a node in an active maintenance, or nil.
func Find(m *v1.Maintenance, node string) *v1.MaintenanceNode {
	if i := slices.IndexFunc(m.GetNodes(), func(e *v1.MaintenanceNode) bool { return e.GetNode() == node }); i >= 0 && Active(m) {
		return m.GetNodes()[i]
	}
	return nil
}

// In returns the ids of the nodes that are in one of the phases.
func In(m *v1.Maintenance, phases ...v1.MaintenancePhase) (ids []string) {
	for _, e := range m.GetNodes() {
		if slices.Contains(phases, e.GetPhase()) {
			ids = append(ids, e.GetNode())
		}
	}
	return ids
}

// Taken returns the nodes that are neither pending nor done.
func Taken(m *v1.Maintenance) []string { return In(m, Draining, Working, Returning, Baking) }

// Full reports whether as many nodes are taken as the operator allows.
func Full(m *v1.Maintenance) bool { return len(Taken(m)) >= int(m.GetSettings().GetMaxNodes()) }

// Granted reports whether the host of a node may stop at any moment, or is not back yet. e may be nil.
func Granted(e *v1.MaintenanceNode) bool { return e.GetPhase() == Working || e.GetPhase() == Returning }

// Untouched reports whether a node drains, and no work has ever been granted on it.
func Untouched(e *v1.MaintenanceNode) bool {
	return e.GetPhase() == Draining && e.GetOutcome() == v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_UNSPECIFIED
}

// OwnsDrain reports whether a maintenance has drained a node, and no operator has. Only such a drain
// ends without an operator.
func OwnsDrain(n *v1.Node) bool {
	drain := n.GetSettings().GetDrain()
	return drain.GetMaintenance() != 0 && !drain.GetOutlastsMaintenance()
}

// MayGiveBack reports whether a node is untouched, and this maintenance has drained it. Another
// drain may be for work that is not finished.
func MayGiveBack(m *v1.Maintenance, n *v1.Node) bool {
	return Untouched(Find(m, n.GetId())) && OwnsDrain(n) && n.GetSettings().GetDrain().GetMaintenance() == m.GetId()
}

// IsOutage reports whether a reason against a stop means that users would have no node, or a sick
// one, or might get mail twice. An operator may accept that.
func IsOutage(why *v1.Reason) bool {
	outages := []string{
		reasons.DataOnNodes, reasons.StoreNotServed, reasons.LastNodeInDNS, reasons.SickNodesNeedIt, reasons.OthersUnproven, reasons.LastValidCertificate, reasons.GoesOnSending,
	}
	return slices.Contains(outages, why.GetCode())
}

// Connected reports whether the caller of a maintenance has asked for nodes lately.
func Connected(m *v1.Maintenance, now time.Time) bool {
	return Active(m) && m.GetAskTime() != nil && now.Before(m.GetAskTime().AsTime().Add(ConnectedFor))
}

// Asked reports whether the caller is connected, and has asked since the last change of a phase. Only
// then may a drain or a grant follow. So a caller that was killed during one node begins no other.
func Asked(m *v1.Maintenance, now time.Time) bool {
	return Connected(m, now) && !slices.ContainsFunc(m.GetNodes(), func(e *v1.MaintenanceNode) bool {
		return e.GetChangeTime().AsTime().After(m.GetAskTime().AsTime())
	})
}

// Rebooted reports whether the agent of n has reported another boot id since the grant.
func Rebooted(e *v1.MaintenanceNode, n *v1.Node) bool {
	return e.GetBootId() != "" && n.GetBootId() != "" && n.GetBootId() != e.GetBootId()
}

// LacksReboot reports whether the host of n must still reboot before it is back.
func LacksReboot(m *v1.Maintenance, e *v1.MaintenanceNode, n *v1.Node) bool {
	return m.GetSettings().GetWork() == Reboot && !e.GetNoReboot() && !Rebooted(e, n)
}

// Shown returns a copy of a maintenance with the fields that are computed for each answer. m may be nil.
func Shown(m *v1.Maintenance, node func(id string) *v1.Node, now time.Time) *v1.Maintenance {
	if m == nil {
		return nil
	}
	m = proto.CloneOf(m)
	m.Connected = Connected(m, now)
	for _, e := range m.GetNodes() {
		e.Rebooted = Rebooted(e, node(e.GetNode()))
	}
	return m
}

// Summary returns how far an active maintenance is, and what it waits for or why it has stopped.
func Summary(m *v1.Maintenance) *v1.Reason {
	r := reasons.New(reasons.MaintenanceRuns, "actor", m.GetActor(), "done", reasons.Number(len(In(m, Done))), "total", reasons.Number(len(m.GetNodes())),
		"nodes", reasons.List(Taken(m)), "reason", m.GetReason().GetArgs()["text"], "granted", reasons.List(OpenGrants(m)))
	if m.GetState() == Stopped {
		if r.Code = reasons.MaintenanceStopped; runsCommand(m) {
			r.Args["runs"] = reasons.Flag(true)
		}
	}
	for _, e := range m.GetNodes() {
		why := e.GetWaiting()
		if m.GetState() == Stopped {
			why = e.GetFailure()
		}
		if why != nil && len(r.GetDetails()) < 3 && !slices.Contains(reasons.Keys(r.GetDetails()), reasons.Key(why)) {
			r.Details = append(r.Details, why)
		}
	}
	return r
}
