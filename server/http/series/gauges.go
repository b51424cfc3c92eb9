package series

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
	"roster/server/status"
)

// gauges receives the series of one scrape.
type gauges chan<- prometheus.Metric

// put adds one value. labels are pairs of a name and a value.
func (g gauges) put(name, help string, value float64, labels ...string) {
	byName := prometheus.Labels{}
	for pair := range slices.Chunk(labels, 2) {
		byName[pair[0]] = pair[1]
	}
	g <- prometheus.MustNewConstMetric(prometheus.NewDesc("roster_"+name, help, nil, byName), prometheus.GaugeValue, value)
}

// collect adds the series of a member and its cluster.
func (g gauges) collect(f Member, s *v1.Status) {
	g.put("info", "Always 1; its labels name the member.", 1, "cluster", cmp.Or(s.GetCluster(), f.Cluster), "member", f.Member, "version", f.Version)
	for _, state := range enum.Words(s.GetState().Descriptor()) {
		g.put("status", "1 for the first word of status, 0 for the others.", flag(enum.Word(s.GetState()) == state), "state", state)
	}
	g.put("leads", "1 where this member leads.", flag(Leads(s)))
	g.put("leader_known", "1 where this member knows a leader.", flag(s.GetState() != v1.StatusState_STATUS_STATE_NO_QUORUM))
	g.put("current", "1 if the leader has confirmed that this member has the newest state.", flag(!s.GetStale()))
	g.put("applied_index", "Newest Raft index that this member's state holds.", float64(s.GetIndex()))
	g.put("term", "Raft term.", float64(s.GetTerm()))
	g.put("leader_changes", "Changes of leadership in the last ten minutes, as this member saw them.", float64(f.LeaderChanges))
	g.put("slowest_answer_seconds", "Longest pause between two answers of another member in the last ten minutes, while this one led.", f.SlowestAnswer.Seconds())
	g.put("epoch", "Epoch of the cluster: raised by recovery and restore.", float64(s.GetEpoch()))
	g.put("sessions", "Agents that this member hears.", float64(f.Sessions))
	g.put("topology_revision", "Topology revision in force; 0: none.", float64(s.GetTopology().GetRevision()))
	g.put("settled", "1 where nothing is to be moved and everything wanted is ready.", flag(s.GetSettled()))
	for name, row := range s.GetServices() {
		g.put("service_ready_nodes", "Nodes that are ready for a service.", float64(row.GetReady()), "service", name)
		g.put("service_wanted_nodes", "Nodes that are wanted serving it.", float64(row.GetWanted()), "service", name)
		g.put("service_floor", "Fewest ready nodes that the topology asks for.", float64(row.GetFloor()), "service", name)
		g.put("service_floor_in_force", "Fewest ready nodes that are kept at the moment.", float64(row.GetFloorInForce()), "service", name)
		g.put("service_stand_in_nodes", "Nodes that stand in for others with it.", float64(len(row.GetStandIns())), "service", name)
	}
	g.put("unsafe", "1 if mail may be damaged, or is open to abuse.", flag(slices.ContainsFunc(s.GetFindings(), explain.Unsafe)))
	g.serviceHealth(s)
	nodes, drained, stranded, uncounted := map[string]int{}, 0.0, 0.0, 0.0
	for _, n := range s.GetNodes() {
		nodes[enum.Word(n.GetState())]++
		if n.GetState() == v1.NodeState_NODE_STATE_DOWN && !n.GetPlannedOutage() {
			stranded += float64(n.GetQueuedMessages())
			uncounted += flag(n.GetQueueUnknown())
		}
		drained += flag(n.GetDrained() || n.GetBeingDrained())
	}
	for _, state := range enum.Words(v1.NodeState(0).Descriptor()) {
		g.put("nodes", "Registered nodes by state.", float64(nodes[state]), "state", state)
	}
	g.put("nodes_drained", "Nodes that are drained, or on the way.", drained)
	g.put("stranded_messages", "Messages that are queued only on nodes that are down, as last reported.", stranded)
	g.put("stranded_unknown_nodes", "Nodes that are down and have a queue of unknown length.", uncounted)
	for _, pool := range s.GetScaledPools() {
		g.put("pool_missing_nodes", "Nodes that the cluster lacks for the load of a pool with scale.", float64(pool.GetMissing()), "pool", pool.GetPool())
		g.put("pool_limited", "1 if a pool with scale does not get the nodes that its load needs.", flag(pool.GetLimit() != nil), "pool", pool.GetPool())
		g.put("pool_needed_nodes", "Nodes that the load of a pool with scale asks for: its size, or more if it cannot grow.", float64(max(pool.GetSize(), pool.GetNeeded())), "pool", pool.GetPool())
	}
	g.put("shortages", "Pools and services that today's nodes cannot fill.", float64(len(s.GetShortages())))
	members := map[v1.MemberState]int{}
	for _, m := range s.GetMembers() {
		members[m.GetState()]++
	}
	for number := range v1.MemberState_name {
		state := strings.Replace(enum.Word(v1.MemberState(number)), "unspecified", "unknown", 1)
		g.put("members", "Members by state.", float64(members[v1.MemberState(number)]), "state", state)
	}
	g.plannedWork(s)
	g.put("safe_mode", "1 in safe mode: many nodes went down or became sick at once.", flag(s.GetSafeMode() != nil))
	g.put("freezes", "Freezes in force.", float64(len(s.GetFreezes())))
	pending := 0.0
	for _, p := range s.GetPlans() {
		pending += flag(p.GetState() == v1.PlanState_PLAN_STATE_PENDING)
	}
	g.put("plans_pending", "Plans that wait for the operator's word.", pending)
	rollout := s.GetRollout().GetState()
	for _, state := range enum.Words(rollout.Descriptor()) {
		g.put("rollout", "1 for what the operator's last order does, 0 for the others.", flag(enum.Word(rollout) == state), "state", state)
	}
	g.put("canary_failed", "1 where a rollout waits because the nodes that went first are not well.", flag(status.CanaryFailed(s.GetRollout())))
	g.put("certificates_expiring", "Certificates that end soon or have ended.", float64(len(s.GetExpiringCertificates())))
	g.put("offline_user_groups", "Groups of Dovecot's users that cannot log in. Each store has 256.", float64(s.GetOfflineUserGroups()))
	g.put("mail_certificate_warnings", "Nodes with a mail certificate that ends soon, is not valid, or is not loaded.", float64(s.GetMailCertificateWarnings()))
	for _, b := range s.GetBalancers() {
		if b.GetState() != v1.BalancerState_BALANCER_STATE_UNSPECIFIED {
			g.put("balancer_up", "1 if all ports of a balancer take clients.", flag(b.GetState() == v1.BalancerState_BALANCER_STATE_WORKS), "balancer", b.GetName())
		}
	}
	for _, v := range s.GetVerifiers() {
		g.put("verify_ok", "1 if a verifier reports, and its work has not failed twice in a row.", flag(v.GetOk()), "verifier", v.GetName())
	}
	ends := map[string]time.Time{}
	for _, c := range s.GetExpiringCertificates() {
		ends[c.GetIdentity()] = c.GetExpireTime().AsTime()
	}
	if !f.CertificateEnd.IsZero() {
		ends[f.Identity] = f.CertificateEnd
	}
	for name, end := range ends {
		g.put("certificate_expire_time_seconds", "When a certificate ends, in seconds since 1970: this member's own, and those that end soon.", float64(end.Unix()), "identity", name)
	}
	if survival := s.GetSurvival(); survival != nil {
		g.put("survives", "1 where any single loss of a kind leaves every service served; nothing while that is worked out.", flag(survival.GetAnyNode()), "loss", "node")
		g.put("survives", "1 where any single loss of a kind leaves every service served; nothing while that is worked out.", flag(survival.GetAnyZone()), "loss", "zone")
		g.put("survives", "1 where any single loss of a kind leaves every service served; nothing while that is worked out.", flag(survival.GetAnyRegion()), "loss", "region")
		g.put("survives_members", "Members that may be lost together.", float64(survival.GetMembers()))
		g.put("survives_unkept", "Promises under survives that are not true.", float64(len(survival.GetUnkept())))
	}
}

func flag(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

// serviceHealth counts the nodes that should serve each service and its spares, by grade and by the signal that gives it.
func (g gauges) serviceHealth(s *v1.Status) {
	type series struct {
		service, role, signal string
		grade                 v1.Grade
	}
	counts := map[series]float64{}
	for name := range s.GetServices() {
		counts[series{service: name, role: "assigned", grade: health.Good.Proto()}] = 0
		counts[series{service: name, role: "spare", grade: health.Good.Proto()}] = 0
	}
	for _, n := range s.GetNodes() {
		for _, name := range n.GetServices() {
			key := series{service: name, role: "assigned", grade: health.Good.Proto()}
			if h := slice.Find(n.GetHealth(), (*v1.ServiceHealth).GetService, name); h != nil {
				key.grade, key.signal = h.GetGrade(), cmp.Or(h.GetSignals()...).GetName()
			}
			counts[key]++
		}
	}
	for _, spare := range s.GetSpares() {
		for _, h := range spare.GetServices() {
			counts[series{service: h.GetService(), role: "spare", grade: h.GetGrade(), signal: cmp.Or(h.GetSignals()...).GetName()}]++
		}
	}
	for key, count := range counts {
		g.put("service_health_nodes", "Nodes that should serve a service or are its spares, by grade and by the signal that gives it.", count,
			"service", key.service, "role", key.role, "grade", enum.Word(key.grade), "signal", key.signal)
	}
}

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

// Leads reports whether the member that gave a status is the leader.
func Leads(s *v1.Status) bool {
	return slices.ContainsFunc(s.GetMembers(), func(m *v1.StatusMember) bool { return m.GetLeader() && m.GetId() == s.GetAnsweredBy() })
}

// collectLoad adds the totals. No series has a node as its label, and an unknown value has none.
func (g gauges) collectLoad(load *v1.Load) {
	if load == nil {
		return
	}
	for _, service := range load.GetServices() {
		for _, s := range service.GetSeries() {
			g.put("service_load", "Total of a metric over the ready nodes of a service.", s.GetValue(), "service", service.GetService(), "metric", s.GetMetric())
		}
	}
	for _, p := range load.GetPools() {
		for _, s := range p.GetSeries() {
			g.put("pool_load", "Total of a metric over the ready services of a pool.", s.GetValue(), "pool", p.GetPool(), "metric", s.GetMetric())
		}
		g.put("pool_size", "Size of a pool in nodes.", float64(p.GetSize()), "pool", p.GetPool())
		g.put("pool_ready_nodes", "Nodes of a pool with a ready service.", float64(p.GetReadyNodes()), "pool", p.GetPool())
		if p.GetScale() != nil {
			g.put("pool_load_target", "Target of all ready nodes of a pool with scale.", p.GetTotalTarget(), "pool", p.GetPool(), "metric", p.GetScale().GetMetric())
			g.put("pool_nodes_without_metric", "Ready nodes of a pool with scale that send no figure for its metric.", float64(len(p.GetNodesWithoutMetric())), "pool", p.GetPool())
		}
	}
	g.put("nodes_without_figures", "Nodes with a ready service that send no figures.", float64(len(load.GetNodesWithoutFigures())))
}
