package placement

import (
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/floor"
	"roster/fsm/location"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// addFloorsAboveSlots adds a shortage for each floor that is greater than the number of
// slots with the service, even when all pools are full. Stand-ins fill the gap while the
// floor is in force. Roster cannot end this state by itself: the operator must change the
// topology. If filling the open slots would meet the floor, nothing is added, since the
// pool already has a shortage.
func (m *membership) addFloorsAboveSlots(shortages []*v1.Shortage, t *Target, all []standIn) []*v1.Shortage {
	if !slices.ContainsFunc(m.services, m.mayLackSlots) {
		return shortages
	}
	floors := map[string]uint32{}
	var parts []Part
	for _, service := range m.services {
		floors[service.GetName()] = service.GetFloor()
		if len(service.GetFloors()) > 0 && parts == nil {
			for _, f := range floor.PartFloors(m.top, t.Wanted(m.top), m.records()) {
				parts = append(parts, Part{f.GetService(), f.GetWhere(), f.GetTarget()})
			}
		}
	}
	for service, d := range m.readFloors(floors, parts) {
		wanted := d.withMembers(m.nodes, func(i int) bool { return m.hasSlotFor(i, service) })
		name, open := m.services[service].GetName(), m.openSlots(service, t)
		for at := range wanted.all {
			x := &wanted.all[at]
			if x.have+open >= x.least || x.ofPeers {
				continue
			}
			reason := m.floorAboveSlotsReason(service, x, all)
			same := slices.IndexFunc(shortages, func(one *v1.Shortage) bool { return one.GetService() == name && one.GetPart() == x.name })
			if same >= 0 {
				reasons.With(shortages[same].Reason, reason)
				continue
			}
			shortages = append(shortages, x.shortage(name, reason))
		}
	}
	return shortages
}

// mayLackSlots reports whether the slots of a service must be counted node by node. That is
// not needed if it has only one floor, and one pool alone meets it.
func (m *membership) mayLackSlots(s *eligible.Service) bool {
	return len(m.shared) > 0 || len(s.GetFloors()) > 0 ||
		!slices.ContainsFunc(m.poolsWith[s.Number], func(k int) bool { return len(m.members[k]) >= int(s.GetFloor()) })
}

// openSlots returns how many members the pools with a service lack.
func (c *cluster) openSlots(service int, t *Target) int {
	open := 0
	for _, short := range t.Shortages {
		if slices.Contains(c.pools[c.byName[short.GetPool()]].services, service) {
			open += int(short.GetWanted()) - int(short.GetGot())
		}
	}
	return open
}

// floorAboveSlotsReason names the floor, the number of stand-ins that fill the gap, and the
// pools that could have more slots.
func (m *membership) floorAboveSlotsReason(service int, x *floorCount, all []standIn) *v1.Reason {
	extra := 0
	for _, one := range all {
		if one.service == service && one.counted && location.Matches(m.nodes[one.node].Node, x.where) {
			extra++
		}
	}
	inForce := 0
	for _, d := range m.floors[service].all {
		if d.name == x.name {
			inForce = d.least
		}
	}
	extra = max(0, min(extra, inForce-x.have))
	pools := m.poolNames(slice.Filter(m.fileOrder, func(k int) bool { return slices.Contains(m.pools[k].services, service) }))
	return reasons.New(reasons.FloorAboveSlots, "service", m.services[service].GetName(), "floor", reasons.Number(x.least), "part", x.name,
		"slots", reasons.Number(x.have), "stand_ins", reasons.NumberOrEmpty(extra), "pools", reasons.List(pools))
}
