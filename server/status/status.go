// Package status computes what `roster status` shows: the state in one word, the
// sentences and the tables. It only reads the state that it gets, and calls no other
// member. Begin reading at Cache.Compute. Its functions are safe for concurrent use.
package status

import (
	"slices"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/record"
	"roster/fsm/topology"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
	"roster/server/expiry"
	"roster/server/internal/finding"
	"roster/server/internal/grades"
)

// Compute returns the status.
func (c *Cache) Compute(in Input) *v1.Status {
	cluster := in.State.Cluster()
	s := &v1.Status{
		Services:   map[string]*v1.ServiceStatus{},
		Cluster:    cluster.GetName(),
		ClusterId:  cluster.GetId(),
		Epoch:      cluster.GetEpoch(),
		Schema:     cluster.GetSchema(),
		Index:      in.State.Index(),
		Term:       in.Term,
		Profile:    cluster.GetProfile(),
		AnsweredBy: in.AnsweredBy,
		Stale:      in.Stale,
		Time:       timestamppb.New(in.Now),
	}
	if revision := in.State.Topology(); revision != nil {
		s.Topology = &v1.StatusTopology{
			Name: revision.GetTopology().GetName(), Revision: revision.GetRevision(), Model: topology.Model(revision.GetTopology()),
		}
	}
	if in.State.Effective().GetDns() != nil {
		s.DnsSerial = new(uint32(in.State.ZoneVersion()))
	}
	nodes := slices.SortedFunc(slices.Values(in.State.Nodes()), byID)
	in.Now = in.State.Later(in.Now)
	s.SafeMode, s.ScaledPools = in.State.SafeMode(), in.State.PoolSizes()
	s.Freezes = freezesInForce(in.State.Freezes(), in.Now)
	s.Nodes = nodeRows(nodes, s.GetFreezes(), in.Now)
	for i, n := range nodes {
		s.Nodes[i].Health = grades.NotGood(n)
	}
	s.Endpoints = countEndpoints(nodes)
	s.Members = memberRows(in)
	s.Survival = survival(s.GetMembers(), in)
	s.ExpiringCertificates = expiry.Soon(in.State, in.Now)
	countServices(s, in.State.Effective(), nodes)
	for name, floor := range in.State.Floors() {
		if s.Services[name] != nil {
			s.Services[name].FloorInForce = floor.GetFloor()
		}
	}
	markOutages(s, in)
	found := facts{
		away: map[string]bool{},
		now:  in.Now, nodes: nodes, failing: failing(nodes, in.effective().GetPolicy(), in.Now), policy: in.effective().GetPolicy(), pools: servicesOfPools(in.effective()),
		impaired:     impairedServices(nodes),
		outside:      fromOutside(in.State, in.Now),
		claimedTwice: claimedTwice(nodes),
		notices:      slices.Concat(slice.Map(slice.Filter(nodes, record.Live), record.Notices)...),
		renderers:    rendererProblems(in.State, in.Now),
		traffic:      c.backends.Rule(in.State),
		paused:       in.State.RolloutOrder().GetPause() != nil,
	}
	s.Verifiers = found.outside.verifiers
	found.seriesConflicts, found.mixesSeries = seriesConflicts(nodes)
	zone := c.checkZone(in.State)
	found.acceptance = acceptanceOf(nodes, found.traffic, lackingNames(zone.traffic, in.State.Node))
	s.MailCertificateWarnings = found.acceptance.warned
	found.users = in.cluster().Users().Findings()
	s.OfflineUserGroups = uint32(found.users.Offline)
	found.push, found.pushFails = pushProblems(nodes)
	found.dnsFaults, found.dnsWarnings = slices.Concat(zone.faults, in.SecondaryFaults), slices.Concat(zone.warnings, in.SecondaryWarnings)
	for _, row := range slice.Filter(s.GetNodes(), (*v1.NodeStatus).GetPlannedOutage) {
		found.away[row.GetId()] = true
	}
	var at cachedPlacement
	if in.effective() != nil {
		at = c.place(in)
		found.addNextStep(s, in, at)
	}
	s.State = worstState(s, in, found)
	s.PlannedWork = onlyPlanned(s, in, found, at)
	describe(s, in, found)
	return s
}

// describe fills in s.Sentences, in this order: which users are offline, what prevents Roster from acting, planned
// work, what is wrong, what Roster did, what Roster waits for, how far an upgrade is, and what the operator can do.
func describe(s *v1.Status, in Input, f facts) {
	t := &sentenceWriter{s: s, in: in, f: f}
	addEach(t, f.users.Outages, itself)
	t.addRestraints()
	t.addPlannedWork()
	t.addProblems()
	t.addActionsTaken()
	t.addWaits()
	t.add(f.users.Moves...)
	t.addMissingFigures()
	t.addVersions()
	t.addDaemonVersions()
	t.addFixes()
	s.Sentences = t.sentences
	s.Findings = finding.Group(finding.Input{
		Status: s, Sentences: slices.Concat(t.sentences, t.similar), Node: in.State.Node, UserTable: in.State.UserTable,
		GetsClients: f.traffic.GetsClients, HeldRepair: f.heldRepair(), Retired: in.State.Retired,
	})
}

// worstState returns the worst state that applies.
func worstState(s *v1.Status, in Input, f facts) v1.StatusState {
	switch {
	case in.Leader == "":
		return v1.StatusState_STATUS_STATE_NO_QUORUM
	case anyBelow(s, (*v1.ServiceStatus).GetFloorInForce), f.users.Offline > 0:
		return v1.StatusState_STATUS_STATE_FLOOR_BROKEN
	case len(s.GetFreezes()) > 0:
		return v1.StatusState_STATUS_STATE_FROZEN
	case s.GetSafeMode() != nil:
		return v1.StatusState_STATUS_STATE_SAFE_MODE
	// A starting service does not degrade the cluster, unless it is below its floor.
	case anyBelow(s, (*v1.ServiceStatus).GetFloor), len(s.GetShortages()) > 0, voteMissing(s), faulty(s, in, f),
		slices.ContainsFunc(f.nodes, f.unwell), slices.ContainsFunc(f.nodes, f.standsIn):
		return v1.StatusState_STATUS_STATE_DEGRADED
	}
	return v1.StatusState_STATUS_STATE_OK
}

// faulty reports whether the cluster is degraded by something that planned work does not excuse.
func faulty(s *v1.Status, in Input, f facts) bool {
	if len(f.outside.faults) > 0 {
		return true
	}
	return f.impossible != nil || len(f.failing)+len(f.impaired)+len(f.renderers)+len(f.users.Faults) > 0 || len(unreached(s)) > 0 || runsUnheard(s, in) || len(in.Conflicts) > 0 ||
		len(membersIn(s, v1.MemberState_MEMBER_STATE_DIVERGED)) > 0 || CanaryFailed(s.GetRollout()) || len(f.claimedTwice) > 0 || f.acceptance.fail ||
		len(f.withoutNode) > 0 || len(f.dnsFaults) > 0 || f.mixesSeries || f.pushFails || len(s.GetExpiringCertificates()) > 0 || slices.ContainsFunc(s.GetScaledPools(), lacksNodes)
}

// unwell reports whether a node or its agent makes the cluster degraded.
func (f *facts) unwell(n *v1.Node) bool {
	return n.GetState() != v1.NodeState_NODE_STATE_UP && !isRenamed(n) || f.hasSecondAgent(n) || ignoresSet(n) ||
		!record.Observes(n) && slices.ContainsFunc(record.Notices(n), record.Notice.MayHideFailure)
}
