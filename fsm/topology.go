package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/floor"
	"roster/fsm/schema"
	"roster/fsm/topology"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// applyTopology puts a new topology in force, or rolls back to a stored revision. It does
// not check for shortages or for the operator's consent. These checks need a plan, so the
// leader has already made them; see storev1.PlanBasis.
func (d *draft) applyTopology(c *storev1.ApplyTopology) *storev1.Result {
	if c.ExpectedRevision != nil && c.GetExpectedRevision() != d.revision() {
		return refused(codeAborted, reasons.StaleRevision, "revision", reasons.Number(d.revision()), "expected", reasons.Number(c.GetExpectedRevision()))
	}
	wanted, source := c.GetTopology(), c.GetSource()
	if c.GetRollbackTo() != 0 {
		old := d.topologies.get(numberKey(c.GetRollbackTo()))
		if old == nil {
			return refused(codeNotFound, reasons.RevisionNotKept, "revision", reasons.Number(c.GetRollbackTo()))
		}
		wanted, source = old.GetTopology(), old.GetSource()
	}
	if c.GetBasis() != 0 && c.GetBasis() != d.planningIndex {
		return refused(codeAborted, reasons.StaleBasis)
	}
	if refusal := d.checkTopology(wanted, source); refusal != nil {
		return refusal
	}
	effective, refusal := d.effectiveOf(wanted)
	if refusal != nil {
		return refusal
	}
	// The same file is a new revision if the defaults have changed since.
	if proto.Equal(d.topology.GetTopology(), wanted) && bytes.Equal(d.topology.GetSource(), source) && proto.Equal(d.effective, effective) {
		d.allowBelowFloor(c)
		return &storev1.Result{}
	}
	d.orderTopology(effective, c.GetAllowBelowFloor())
	d.activateRevision(d.nextRevision(wanted, source, c.GetRollbackTo()), effective)
	if d.order.GetAllowBelowFloor() {
		d.emit(&v1.Event{Kind: EventBelowFloorAllowed, Revision: d.revision()})
	}
	return &storev1.Result{Changed: true}
}

// allowBelowFloor records that the operator now allows broken floors for the
// topology that is already being rolled out.
func (d *draft) allowBelowFloor(c *storev1.ApplyTopology) {
	if c.GetAllowBelowFloor() && d.order.GetOpen() && !d.order.GetAllowBelowFloor() {
		d.editOrder().AllowBelowFloor = true
		d.noteChange() // The state changes, although the result reports an unchanged topology.
		d.emit(&v1.Event{Kind: EventBelowFloorAllowed, Revision: d.revision()})
	}
}

// nextRevision builds the record that stores t under the next revision number.
func (d *draft) nextRevision(t *v1.Topology, source []byte, rollbackOf uint64) *v1.TopologyRevision {
	next := &v1.TopologyRevision{
		Revision: d.revision() + 1, Topology: t, Source: source,
		Actor: d.env.GetCaller(), CreateTime: d.env.GetTime(), Index: d.index, RollbackOf: rollbackOf,
	}
	if d.since(schema.Sixth) {
		next.Schema = d.env.GetSchema()
	}
	return next
}

func (d *draft) checkTopology(t *v1.Topology, source []byte) *storev1.Result {
	switch {
	case t == nil:
		return invalid(errors.New("there is no topology in the command"))
	case len(source) > maxSource || proto.Size(t) > maxSource:
		return invalid(fmt.Errorf("the topology is larger than %d bytes; name nodes by label or by range", maxSource))
	}
	if err := recoverPanic(func() error { return topology.ValidateUnder(d.rules(), t) }); err != nil {
		return stepRefusal(codeInvalidArgument, reasons.Invalid, err)
	}
	if err := recoverPanic(func() error { return topology.CheckCluster(t, d.cluster.GetName()) }); err != nil {
		return stepRefusal(codeInvalidArgument, reasons.WrongCluster, err)
	}
	return nil
}

// effectiveOf returns a topology with all defaults filled in.
func (d *draft) effectiveOf(t *v1.Topology) (effective *v1.Topology, refusal *storev1.Result) {
	if err := recoverPanic(func() error { effective = topology.EffectiveUnder(d.rules(), t); return nil }); err != nil {
		return nil, stepRefusal(codeInternal, reasons.Internal, err)
	}
	return effective, nil
}

// activateRevision puts a revision in force. The caller has already updated the rollout
// order.
func (d *draft) activateRevision(t *v1.TopologyRevision, effective *v1.Topology) {
	for _, service := range append(topology.Placed(effective), sortedKeys(d.floors)...) {
		d.touched[service] = d.ready[service]
	}
	d.setTopology(t, effective)
	d.topologyChanged, d.planningIndex = true, d.index
	d.approvals = nil
	d.setPartFloors(floor.PartsUnder(effective, floor.PartsOf(d.floors)))
	d.topologies.put(t)
	if keep := uint64(d.limits.revisions); t.GetRevision() > keep {
		d.topologies.drop(numberKey(t.GetRevision() - keep))
	}
	event := &v1.Event{
		Kind: EventTopologyApplied, Revision: t.GetRevision(),
		Message: reasons.OfEvent(EventTopologyApplied, "name", t.GetTopology().GetName()),
	}
	if t.GetRollbackOf() != 0 {
		event.Kind = EventTopologyRolledBack
		event.Message = reasons.OfEvent(EventTopologyRolledBack, "name", t.GetTopology().GetName(), "from", reasons.Number(t.GetRollbackOf()))
	}
	d.emit(event)
}

// errPlanner says that a validation or planning step panicked.
var errPlanner = errors.New("this topology makes the planner fail, which is a bug in Roster; report it with the file")

// stepRefusal returns the refusal for an error from recoverPanic.
func stepRefusal(code uint32, reason string, err error) *storev1.Result {
	if errors.Is(err, errPlanner) {
		code, reason = codeInternal, reasons.Internal
	}
	return malformed(code, reason, err)
}

// recoverPanic runs a validation or planning step and returns errPlanner if it
// panics. Such a panic would happen on every member and stop the whole cluster,
// so the command is refused instead.
func recoverPanic(step func() error) (err error) {
	defer func() {
		if recover() != nil {
			err = errPlanner
		}
	}()
	return step()
}

func (d *draft) pool(name string) *v1.Pool {
	return slice.Find(d.effective.GetPools(), (*v1.Pool).GetName, name)
}

func (d *draft) poolServes(pool, service string) bool {
	return slices.Contains(d.pool(pool).GetServices(), service)
}
