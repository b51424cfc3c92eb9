package whatif

import (
	"slices"

	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// This file names the faults that a cluster has before any loss.

// faulty returns the live nodes that can run a service, and do not count because of their grade.
func (s *lossAnalysis) faulty(service string) []*v1.Node {
	if s.reliable.all {
		return nil
	}
	return slice.Filter(s.nodes, func(n *v1.Node) bool {
		canRun := node.Live(n) && node.Claim(n, service) != nil
		return canRun && health.Of(n, service).Outlook != health.Good && !s.reliable.includes(n, service)
	})
}

// faultsBefore names the services that are out already, and those with ready nodes that do not count.
func (s *lossAnalysis) faultsBefore() (all []*v1.Reason) {
	ready := readyCounts(s.c.Nodes, s.c.Floors, s.keys)
	for i, key := range s.keys {
		inForce := s.c.Floors[key]
		service := inForce.GetService()
		switch {
		case len(inForce.GetWhere()) > 0:
		case s.hasNoReadyNode(i, ready[i]):
			out := reasons.New(reasons.OutBeforeLoss, "service", service)
			if faulty := s.faulty(service); len(faulty) > 0 {
				reasons.With(out, health.Why(faulty[0], service))
			}
			all = append(all, out)
		case s.ready[i] < ready[i]:
			worse := reasons.New(reasons.WorseNodesLeftOut, "service", service, "ready", reasons.Number(ready[i]), "count", reasons.Number(s.ready[i]))
			if s.floors[i] == s.ready[i] && s.ready[i] < inForce.GetFloor() {
				worse.Args["floor"] = reasons.Number(inForce.GetFloor())
			}
			all = append(all, reasons.With(worse, s.reliable.leftOut(s.nodes, service)...))
		}
	}
	return all
}

// repairs returns a fix for each service of these floors that has faulty nodes.
func (m *fixer) repairs(keys []int) (fixes []*v1.Reason) {
	for _, key := range keys {
		if fix := m.repair(key); fix != nil && !slices.Contains(fixes, fix) {
			fixes = append(fixes, fix)
		}
	}
	return fixes
}

// repair returns the fix for the faulty nodes of a floor's service, or nil.
func (m *fixer) repair(key int) *v1.Reason {
	service := m.s.c.Floors[m.s.keys[key]].GetService()
	fix, known := m.repairOf[service]
	if known {
		return fix
	}
	if faulty := m.s.faulty(service); len(faulty) > 0 {
		ids := slice.Map(faulty[:min(len(faulty), maxFatalListed)], (*v1.Node).GetId)
		fix = reasons.New(reasons.FixRepairService, "service", service, "nodes", reasons.List(ids),
			"node", ids[0], "signal", health.Of(faulty[0], service).Cause)
		isAssigned := func(n *v1.Node) bool { return node.Assignment(n, service) != nil }
		if !slices.ContainsFunc(faulty, isAssigned) {
			fix.Args["stand_in"] = "true"
		}
	}
	m.repairOf[service] = fix
	return fix
}

// needsRepairFirst reports whether faults have left a floor no ready node. More nodes would probably share them.
func (m *fixer) needsRepairFirst(key int) bool { return m.s.ready[key] == 0 && m.repair(key) != nil }
