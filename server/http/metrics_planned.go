package http

import (
	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

// plannedWork adds the series that tell drains and a maintenance from failures.
func (g gauges) plannedWork(s *v1.Status) {
	var nodes, members, overdue float64
	for _, n := range s.GetNodes() {
		nodes += flag(n.GetPlannedOutage())
	}
	for _, m := range s.GetMembers() {
		members += flag(m.GetPlannedOutage() && m.GetState() == v1.MemberState_MEMBER_STATE_SILENT)
	}
	m, phases := s.GetMaintenance(), map[string]float64{}
	for _, e := range m.GetNodes() {
		phases[enum.Word(e.GetPhase())]++
		overdue += flag(e.GetOverdue())
	}
	g.put("planned_work", "1 where a node is drained or a maintenance runs, and nothing else is wrong.", flag(s.GetPlannedWork()))
	g.put("planned_outage_nodes", "Nodes that are suspect or down for planned work, and not overdue.", nodes)
	g.put("planned_outage_members", "Members that are silent for planned work, and not overdue.", members)
	g.put("maintenance_running", "1 where a maintenance runs and its caller is connected.", flag(m.GetState() == v1.MaintenanceState_MAINTENANCE_STATE_RUNNING && m.GetConnected()))
	g.put("maintenance_stopped", "1 where a maintenance has stopped after a failure.", flag(m.GetState() == v1.MaintenanceState_MAINTENANCE_STATE_STOPPED))
	g.put("maintenance_unattended", "1 where a maintenance runs, and no caller is connected.", flag(m.GetState() == v1.MaintenanceState_MAINTENANCE_STATE_RUNNING && !m.GetConnected()))
	g.put("maintenance_overdue_nodes", "Nodes of the maintenance whose host or member did not come back in time.", overdue)
	for _, phase := range enum.Words(v1.MaintenancePhase(0).Descriptor()) {
		g.put("maintenance_nodes", "Nodes of the maintenance by phase.", phases[phase], "phase", phase)
	}
}
