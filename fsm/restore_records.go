package fsm

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"roster/fsm/floor"
	"roster/fsm/schema"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Checks of single snapshot records. They test only invariants that every build
// has kept, and not the rules for input, which may become stricter.

var (
	errOrder  = errors.New("it is not in order")
	errFuture = errors.New("it is newer than the snapshot")
	errMany   = errors.New("there are too many records of its kind")
)

func (l *loader) takeHeader(h *storev1.SnapshotHeader) error {
	switch {
	case h.GetMagic() != snapshotMagic:
		return errors.New("it does not begin with the header of a Roster snapshot")
	case h.GetSchema() > Schema:
		return fmt.Errorf("%w (schema %d, reads up to %d)", ErrSchema, h.GetSchema(), Schema)
	case h.GetSchema() == 0:
		return errors.New("it has no schema")
	case h.GetEventsDroppedIndex() > h.GetIndex(), h.GetPlanningIndex() > h.GetIndex():
		return errFuture
	}
	for _, caller := range sortedKeys(h.GetEvicted()) {
		id, err := parseRequestID(h.GetEvicted()[caller], schema.First) // only a UUIDv7 is remembered
		if err != nil {
			return err
		}
		l.evicted = append(l.evicted, &evictedID{caller: caller, id: id.String()})
	}
	l.header, l.index, l.eventsDropped, l.planningIndex, l.loopIndex = h, h.GetIndex(), h.GetEventsDroppedIndex(), h.GetPlanningIndex(), h.GetIndex()
	l.zoneVersion, l.former, l.hasSecondaries = h.GetZoneVersion(), h.GetFormerPlaces(), h.GetHasSecondaries()
	l.storeOrder = h.GetStoreOrder()
	return nil
}

func (l *loader) takeCluster(c *v1.Cluster) error {
	if c.GetId() == "" {
		return errors.New("the cluster has no id")
	}
	if c.GetSchema() > Schema {
		return ErrSchema
	}
	l.cluster = c
	return nil
}

// appendSorted appends row to rows. It returns an error if the keys are not in ascending
// order, or if the number of rows exceeds the limit most.
func appendSorted[T any](rows *[]*T, row *T, key func(*T) string, most int) error {
	if n := len(*rows); key(row) == "" || n > 0 && key((*rows)[n-1]) >= key(row) {
		return errOrder
	}
	if *rows = append(*rows, row); len(*rows) > most {
		return errMany
	}
	return nil
}

func (l *loader) takeMember(m *v1.Member) error {
	if m.GetIndex() > l.index {
		return errFuture
	}
	return appendSorted(&l.members, m, tableMembers.key, l.limits.members)
}

func (l *loader) takeTopology(t *v1.TopologyRevision) error {
	if n := len(l.topologies); t.GetRevision() == 0 || n > 0 && l.topologies[n-1].GetRevision()+1 != t.GetRevision() {
		return errOrder
	}
	if t.GetIndex() > l.index {
		return errFuture
	}
	if t.GetTopology() == nil {
		return errors.New("it is empty")
	}
	return appendSorted(&l.topologies, t, tableTopologies.key, l.limits.revisions)
}

func (l *loader) takeNode(n *v1.Node) error {
	if n.GetIndex() > l.index || n.GetAssignmentIndex() > n.GetIndex() {
		return errFuture
	}
	if _, known := stateEvents[n.GetState()]; !known || n.GetGeneration() < firstGeneration || n.GetInstance() == "" {
		return errors.New("the node has no state, generation or instance")
	}
	for _, a := range n.GetAssignments() {
		wanted := a.GetWanted() == v1.Wanted_WANTED_SERVING || a.GetWanted() == v1.Wanted_WANTED_DRAINING
		if !wanted || a.GetNode() != n.GetId() || a.GetService() == "" {
			return fmt.Errorf("the assignment of %s is not valid for node %s", a.GetService(), n.GetId())
		}
	}
	if err := errors.Join(
		checkSorted("assignment", n.GetAssignments(), (*v1.Assignment).GetService),
		checkSorted("backoff", n.GetBackoffs(), (*v1.Backoff).GetService),
		checkSorted("data", n.GetLocalData(), func(service string) string { return service }),
		checkSorted("kept service", n.GetKeptServices(), func(service string) string { return service }),
		checkSorted("report", n.GetReports(), (*v1.ServiceReport).GetService),
	); err != nil {
		return err
	}
	return appendSorted(&l.nodes, n, (*v1.Node).GetId, l.limits.nodes)
}

// checkSorted returns an error unless the parts of a node's record are sorted by
// service and each service appears once.
func checkSorted[T any](what string, parts []T, service func(T) string) error {
	for i, part := range parts {
		if i > 0 && service(parts[i-1]) >= service(part) {
			return fmt.Errorf("%s of %s: %w", what, service(part), errOrder)
		}
	}
	return nil
}

func (l *loader) takeRemoved(r *storev1.RemovedNode) error {
	if r.GetId() == "" {
		return errOrder
	}
	if r.GetIndex() > l.index {
		return errFuture
	}
	return appendSorted(&l.removed, r, tableRemoved.key, math.MaxInt)
}

func (l *loader) takeFloor(f *storev1.FloorInForce) error {
	if f.GetFloor() > f.GetTarget() || f.GetService() == "" {
		return fmt.Errorf("the floor of %q in force is %d, above its target %d", f.GetService(), f.GetFloor(), f.GetTarget())
	}
	if l.floors == nil {
		l.floors = map[string]*storev1.FloorInForce{}
	}
	key := floor.KeyOf(f)
	if key <= l.lastFloor {
		return errOrder
	}
	if l.floors[key], l.lastFloor = f, key; len(l.floors) > maxFloors {
		return errMany
	}
	return nil
}

func (l *loader) takeRequest(r *storev1.RequestRecord) error {
	id, err := parseRequestID(r.GetRequestId(), l.header.GetSchema())
	if err != nil {
		return err
	}
	key := requestKey{r.GetCaller(), id}
	switch {
	case r.GetRequestId() != id.String() || len(r.GetDigest()) != 32 || r.GetResult() == nil:
		return errors.New("the stored result is not valid")
	case l.seen[key] != nil:
		return errors.New("its request id occurs twice")
	case r.GetResult().GetIndex() > l.index:
		return errFuture
	}
	if n := l.requests.len(); n > 0 && l.requests.at(n-1).GetResult().GetIndex() > r.GetResult().GetIndex() {
		return errOrder
	}
	l.seen[key] = r
	l.requests.push(r)
	if l.requests.len() > l.limits.requests {
		return errMany
	}
	return nil
}

func (l *loader) takeEvent(e *v1.Event) error {
	if last := l.lastEvent; last.GetIndex() > e.GetIndex() || last != nil && last.GetIndex() == e.GetIndex() && last.GetOrdinal() >= e.GetOrdinal() {
		return errOrder
	}
	l.lastEvent = e
	switch {
	case e.GetIndex() > l.index:
		return errFuture
	case e.GetIndex() > l.eventsDropped:
		l.events.push(e)
		l.eventBytes += eventSize(e)
	case byOperator(e):
		l.audit.push(e)
	default:
		return errors.New("it was dropped before")
	}
	if l.events.len() > l.limits.events || l.eventBytes > l.limits.eventBytes || l.audit.len() > l.limits.audit {
		return errMany
	}
	return nil
}

func (l *loader) takeFreeze(f *v1.Freeze) error {
	if f.GetScope() == "" || f.GetExpireTime().CheckValid() != nil {
		return errors.New("the freeze has no scope or no end")
	}
	return appendSorted(&l.freezes, f, tableFreezes.key, sharesInTable*l.limits.freezes)
}

func (l *loader) takeSafeMode(h *v1.SafeMode) error {
	if l.safeMode != nil || max(len(h.GetSilentNodes()), len(h.GetFailingNodes())) > maxSilent {
		return errMany
	}
	l.safeMode = h
	return nil
}

func (l *loader) takeOverride(o *v1.SafeModeOverride) error {
	if l.override != nil {
		return errMany
	}
	if o.GetExpireTime().CheckValid() != nil {
		return errors.New("the override has no end")
	}
	l.override = o
	return nil
}

func (l *loader) takeApproval(a *v1.Approval) error {
	if n := len(l.approvals); a.GetCause() <= v1.Cause_CAUSE_UNSPECIFIED || n > 0 && l.approvals[n-1].GetCause() >= a.GetCause() {
		return errOrder
	}
	if len(a.GetMoves()) > maxMovesInPlan {
		return errMany
	}
	l.approvals = append(l.approvals, a)
	return nil
}

func (l *loader) takeOrder(o *storev1.RolloutOrder) error {
	if l.order != nil {
		return errMany
	}
	if o.GetOrder() > l.index {
		return errFuture
	}
	if !o.GetOpen() && (o.GetPause() != nil || o.GetCanary() != nil || o.GetAborting() || len(o.GetStartSlots()) > 0) {
		return errors.New("a finished order still has a pause, a canary, an abort or start slots")
	}
	if !slices.IsSorted(o.GetCanary().GetNodes()) {
		return fmt.Errorf("nodes of the canary: %w", errOrder)
	}
	l.order = o
	return nil
}

func (l *loader) takeMaintenance(m *v1.Maintenance) error {
	if l.maintenance != nil {
		return errMany
	}
	if m.GetRun() > l.index {
		return errFuture
	}
	l.maintenance = m
	return nil
}

func (l *loader) takeAuthorities(a *storev1.Authorities) error {
	if l.authorities != nil {
		return errMany
	}
	if a.GetIndex() > l.index {
		return errFuture
	}
	l.authorities = a
	return checkAuthorities(a)
}

func (l *loader) takeToken(t *storev1.Token) error {
	if tokenKey(t) != TokenID(t.GetSecretHash()) || t.GetToken().GetUsed() > t.GetToken().GetUses() {
		return errors.New("the join token has another id, or was used too often")
	}
	return appendSorted(&l.tokens, t, tableTokens.key, sharesInTable*l.limits.tokens)
}

func (l *loader) takeRevocation(r *v1.Revocation) error {
	switch {
	case r.GetParty() == "" || r.GetParty() <= l.lastRevoked:
		return errOrder
	case len(l.revocations) >= l.limits.revocations:
		return errMany
	case l.revocations == nil:
		l.revocations = map[string]*v1.Revocation{}
	}
	l.revocations[r.GetParty()], l.lastRevoked = r, r.GetParty()
	if ofMember(r.GetParty()) {
		l.revokedMembers = append(l.revokedMembers, r)
	}
	return nil
}
