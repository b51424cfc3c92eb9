// Package status computes what `roster status` shows. It fills in the tables, and asks its sources for
// the problems. State, findings and sentences follow from those; see server/status/problems.
//
// It only reads the state that it gets, and calls no other member. Begin reading at Cache.Compute, and
// then at problemsOf. Its functions are safe for concurrent use.
package status

import (
	"slices"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/topology"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/load"
	"roster/server/status/problems"
	"roster/server/status/review"
	"roster/server/trust/authority"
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
		s.Nodes[i].Health = HealthNotGood(n)
	}
	s.Endpoints = countEndpoints(nodes)
	s.Members = memberRows(in)
	s.Survival = survival(s.GetMembers(), in)
	s.ExpiringCertificates = authority.ExpiringSoon(in.State, in.Now)
	countServices(s, in.State.Effective(), nodes)
	for name, floor := range in.State.Floors() {
		if s.Services[name] != nil {
			s.Services[name].FloorInForce = floor.GetFloor()
		}
	}
	markOutages(s, in)
	found := c.factsOf(s, in, nodes)
	s.Verifiers, s.Balancers = found.outside.verifiers, balancerRows(in.State, found.deadEnds)
	s.MailCertificateWarnings = certificateWarnings(nodes)
	s.OfflineUserGroups = uint32(found.users.Offline)
	if in.effective() != nil {
		found.addNextStep(s, in, c.place(in))
		s.Plans = slices.Concat(s.GetPlans(), load.Plans(in.State, in.Uneven))
	}
	derive(s, problemsOf(s, in, found), found.workInProgress)
	return s
}

func (c *Cache) factsOf(s *v1.Status, in Input, nodes []*v1.Node) facts {
	policy := in.effective().GetPolicy()
	users := in.cluster().Users()
	users.Trials = review.Trials(in.State) // no users move to these nodes
	f := facts{
		now:            in.Now,
		nodes:          nodes,
		policy:         policy,
		pools:          servicesOfPools(in.effective()),
		failing:        failing(nodes, policy, in.Now),
		outside:        fromOutside(in.State, in.Now),
		traffic:        c.backends.Rule(in.State),
		zone:           c.checkZone(in.State),
		users:          users.Findings(),
		paused:         in.State.RolloutOrder().GetPause() != nil,
		workInProgress: workInProgress(s.GetMaintenance(), nodes),
		away:           map[string]bool{},
		served:         map[health.Group]bool{},
	}
	f.deadEnds = findDeadEnds(in.State, f.traffic)
	f.drainsAreHarmless = f.workInProgress && !belowFloorOfPlace(in, nodes)
	for _, row := range slice.Filter(s.GetNodes(), (*v1.NodeStatus).GetPlannedOutage) {
		f.away[row.GetId()] = true
	}
	return f
}

// derive fills in all that follows from the problems.
func derive(s *v1.Status, all problems.List, workInProgress bool) {
	s.State = all.State()
	s.PlannedWork = workInProgress && all.OnlyPlanned()
	s.Findings = all.Findings(s.GetPlannedWork())
	s.Sentences = all.Sentences()
	if s.GetPlannedWork() && s.GetState() == v1.StatusState_STATUS_STATE_DEGRADED {
		s.Sentences = slices.Insert(s.Sentences, 0, reasons.New(reasons.PlannedWork))
	}
	s.Problems = all.Messages()
	explain.MarkWaits(s.GetProblems(), s.GetRollout())
}
