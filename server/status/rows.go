package status

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/fsm/floor"
	"roster/fsm/freeze"
	"roster/fsm/placement"
	"roster/fsm/whatif"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

func nodeRows(nodes []*v1.Node, freezes []*v1.Freeze, now time.Time) []*v1.NodeStatus {
	rows := make([]*v1.NodeStatus, 0, len(nodes))
	for _, n := range nodes {
		left := node.InUse(n)
		row := &v1.NodeStatus{
			Id: n.GetId(), Region: n.GetRegion(), Zone: n.GetZone(), State: n.GetState(),
			QueuedMessages: left.Queued, QueueUnknown: left.Uncounted,
			UserGroups: n.GetUserGroups(), Cordoned: n.GetSettings().GetCordoned(), Mode: n.GetMode(), Drained: node.Drained(n), BeingDrained: isDrained(n) && !node.Drained(n),
			Frozen:       n.GetHostFreeze() != "" || freeze.Covering(freezes, n, nil, now) != nil,
			AgentVersion: n.GetAgentVersion(), AgentCapability: n.GetAgentCapability(),
		}
		pools := map[string]bool{}
		for _, a := range n.GetAssignments() {
			if a.GetWanted() == v1.Wanted_WANTED_DRAINING {
				row.Draining = append(row.Draining, a.GetService())
				continue
			}
			row.Services = append(row.Services, a.GetService())
			if explain.StandsIn(n, a) {
				row.StandIns = append(row.StandIns, a.GetService())
			} else if a.GetPool() != "" && !a.GetStandIn() {
				pools[a.GetPool()] = true
			}
		}
		row.Pools = slices.Sorted(maps.Keys(pools))
		rows = append(rows, row)
	}
	return rows
}

// countEndpoints counts the endpoints by their state.
func countEndpoints(nodes []*v1.Node) *v1.EndpointCounts {
	counts := &v1.EndpointCounts{}
	for _, n := range nodes {
		for _, e := range fsm.Endpoints(n) {
			switch e.GetState() {
			case v1.EndpointState_ENDPOINT_STATE_READY:
				counts.Ready++
			case v1.EndpointState_ENDPOINT_STATE_NOT_READY:
				counts.NotReady++
			case v1.EndpointState_ENDPOINT_STATE_DRAINING:
				counts.Draining++
			default:
				counts.Unknown++
			}
		}
	}
	return counts
}

// countServices fills in every service that the topology names or a node has.
func countServices(s *v1.Status, effective *v1.Topology, nodes []*v1.Node) {
	of := func(name string) *v1.ServiceStatus {
		s.Services[name] = cmp.Or(s.Services[name], &v1.ServiceStatus{})
		return s.Services[name]
	}
	for _, service := range effective.GetServices() {
		of(service.GetName()).Floor = service.GetFloor()
	}
	sick := health.FindSickGroups(nodes)
	var unknown []**uint32 // the sums to which an unknown count belongs
	for _, n := range nodes {
		for _, a := range n.GetAssignments() {
			if node.Unplaced(n, a.GetService()) {
				continue
			}
			row := of(a.GetService())
			if a.GetWanted() == v1.Wanted_WANTED_SERVING {
				row.Wanted++
				if explain.StandsIn(n, a) {
					row.StandIns = append(row.StandIns, n.GetId())
				}
			}
			report := node.Report(n, a.GetService())
			if report != nil && n.GetState() != v1.NodeState_NODE_STATE_DOWN {
				row.Sessions = added(row.Sessions, report.Sessions)
				row.QueuedMessages = added(row.QueuedMessages, report.QueuedMessages)
				if node.IsUnknown(report, v1.Observed_OBSERVED_SESSIONS) {
					unknown = append(unknown, &row.Sessions)
				}
				if node.IsUnknown(report, v1.Observed_OBSERVED_QUEUE) {
					unknown = append(unknown, &row.QueuedMessages)
				}
			}
			if node.CountsForFloor(n, a.GetService()) && !sick.Include(n, a.GetService()) {
				row.Ready++
				row.Nodes = append(row.Nodes, n.GetId())
			}
		}
	}
	for _, sum := range unknown {
		*sum = nil
	}
	countSharedOnce(s, nodes)
}

// countSlots fills in how many nodes the pools want for each service.
func countSlots(s *v1.Status, top *v1.Topology, target *placement.Target) {
	slots, filled, pools := map[string]uint32{}, map[string]uint32{}, servicesOfPools(top)
	for _, services := range target.Wanted(top) {
		for service := range services {
			slots[service]++
		}
	}
	for _, slot := range target.Slots {
		filled[slot.GetPool()]++
	}
	for _, size := range target.Sizes {
		for _, service := range pools[size.Pool] {
			slots[service] += size.Wanted - min(size.Wanted, filled[size.Pool])
		}
	}
	for name, row := range s.GetServices() {
		row.Slots = new(slots[name])
	}
}

// countSharedOnce corrects the ready counts of the services with a server that several nodes claim.
func countSharedOnce(s *v1.Status, nodes []*v1.Node) {
	if shared := floor.FindShared(nodes); len(shared) > 0 {
		ready := floor.CountServers(nodes, nil)
		for _, server := range shared {
			if row := s.Services[server.Service]; row != nil {
				row.Ready = min(row.Ready, ready[server.Service])
			}
		}
	}
}

// added returns the sum of two optional counts. The result is nil only if both are nil.
func added(sum, count *uint32) *uint32 {
	if sum == nil || count == nil {
		return cmp.Or(sum, count)
	}
	return new(*sum + *count)
}

func byID(a, b *v1.Node) int { return placement.Compare(a.GetId(), b.GetId()) }

// anyBelow reports whether a service has fewer ready nodes than a floor.
func anyBelow(s *v1.Status, least func(*v1.ServiceStatus) uint32) bool {
	for _, row := range s.GetServices() {
		if row.GetReady() < least(row) {
			return true
		}
	}
	return false
}

// memberRows returns the rows of the member table. It includes members known only from
// the Raft configuration, since the state may have no records until a leader is found.
func memberRows(in Input) []*v1.StatusMember {
	var rows []*v1.StatusMember
	for _, m := range slices.Concat(in.State.Members(), in.Unrecorded) {
		row := &v1.StatusMember{
			Id: m.GetId(), Name: m.GetName(), Address: m.GetAddress(),
			Leader: m.GetId() == in.Leader, Voter: slices.Contains(in.Voters, m.GetId()),
			Version: m.GetVersion(), MaxSchema: m.GetMaxSchema(),
		}
		row.State, row.SilentDuration = Shown(in.Contacts, m)
		if in.UnreachedBy != nil {
			row.UnreachedBy = in.UnreachedBy(m.GetId())
		}
		rows = append(rows, row)
	}
	return rows
}

// survival returns in.Survival plus the number of members that the cluster can lose.
func survival(rows []*v1.StatusMember, in Input) *v1.Survival {
	if in.Survival == nil {
		return nil
	}
	members := make([]*v1.Member, len(rows))
	for i, m := range rows {
		members[i] = &v1.Member{Id: m.GetId(), Voter: m.GetVoter(), State: m.GetState()}
	}
	all := proto.CloneOf(in.Survival)
	tolerated, brokenPromise := whatif.LossOfMembers(members, in.State.Effective().GetSurvives())
	if all.Members = tolerated; brokenPromise != nil {
		all.Unkept = append(all.Unkept, brokenPromise)
	}
	return all
}
