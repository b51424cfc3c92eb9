package whatif

import (
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/effect"
	"roster/fsm/floor"
	"roster/fsm/placement"
	"roster/fsm/rollout"
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// maxRounds limits the loops that compute the target again until it is stable. Even a
// second round is rare; see package placement.
const maxRounds = 8

// Under returns the cluster as if the rollout of a topology were complete. On
// nodes that are up, every service that the target wants is ready, and nothing
// else is assigned. Floors that can be reached are in force. The error wraps
// placement.ErrImpossible.
func (c *Cluster) Under(top *v1.Topology) (*Cluster, error) {
	settled, _, err := c.settled(c.Effective(top))
	return settled, err
}

// settled returns the cluster after the complete rollout of an effective
// topology, and its target.
func (c *Cluster) settled(effective *v1.Topology) (*Cluster, *placement.Target, error) {
	s := *c
	s.Topology, s.Prefer, s.Restraints = effective, nil, rollout.Restraints{}
	s.Floors, s.Sizes = nil, c.SizesUnder(effective)
	before := &placement.Target{}
	for round := range maxRounds {
		target, err := s.place(effective)
		if err != nil {
			return nil, nil, err
		}
		// sameTarget does not compare the pools of stand-ins.
		if round == 0 || len(target.StandIns) > 0 || !sameTarget(before, target) {
			s.Nodes = s.nodesAtTarget(target)
		}
		s.Floors = floor.Advance(s.Floors, effective, floor.PartFloors(effective, target.Wanted(effective), s.Nodes), nil)
		s.Floors = floor.Advance(s.Floors, effective, floor.PartsOf(s.Floors), floor.CountServers(s.Nodes, s.Floors))
		if sameTarget(before, target) {
			break
		}
		before = target
	}
	return &s, before, nil
}

func sameTarget(a, b *placement.Target) bool {
	return slices.EqualFunc(a.Slots, b.Slots, func(x, y *v1.Slot) bool { return x.GetPool() == y.GetPool() && x.GetNode() == y.GetNode() }) &&
		slices.EqualFunc(a.StandIns, b.StandIns, func(x, y *v1.StandIn) bool { return x.GetService() == y.GetService() && x.GetNode() == y.GetNode() })
}

// nodesAtTarget returns the nodes with exactly the services that the target gives them. On
// live nodes, the services became ready long ago, so all waiting times are over. The
// assignments have no change time, because no real change happened. Nodes that need no
// change keep their records.
func (c *Cluster) nodesAtTarget(target *placement.Target) []*v1.Node {
	long := timestamppb.New(c.Now.Add(-longAgo))
	wanted, standIns := target.Wanted(c.Topology), target.StandInServices()
	nodes := make([]*v1.Node, len(c.Nodes))
	for i, old := range c.Nodes {
		nodes[i] = old
		want := wanted[old.GetId()]
		if len(standIns[old.GetId()]) > 0 {
			want = maps.Clone(standIns[old.GetId()])
			maps.Copy(want, wanted[old.GetId()]) // a slot overrides a stand-in
		}
		n := node.Copy(old)
		n.Assignments, n.Reports, n.Backoffs, n.ReturnTime, n.Flaps = nil, nil, nil, nil, 0
		for _, service := range slices.Sorted(maps.Keys(want)) {
			n.Assignments = append(n.Assignments, &v1.Assignment{
				Service: service, Node: n.GetId(), Pool: want[service], StandIn: wanted[n.GetId()][service] == "",
				Wanted: v1.Wanted_WANTED_SERVING, Revision: c.Revision,
			})
			if node.Live(n) {
				n.Reports = append(n.Reports, health.Forecast(node.Report(old, service), service, v1.ServiceState_SERVICE_STATE_SERVING, long))
			}
		}
		for _, r := range old.GetReports() {
			service := r.GetService()
			if want[service] == "" && (health.Of(old, service).Preference() != health.Good || r.GetStartDuration() != nil) {
				n.Reports = append(n.Reports, health.Forecast(r, service, v1.ServiceState_SERVICE_STATE_STOPPED, long))
			}
		}
		effect.KeepMailboxes(n)
		if len(n.Assignments) != len(old.GetAssignments()) || !proto.Equal(n, old) {
			nodes[i] = n
		}
	}
	slices.SortFunc(nodes, func(a, b *v1.Node) int { return placement.Compare(a.GetId(), b.GetId()) })
	return nodes
}

// longAgo is longer than any time that Roster waits.
const longAgo = 24 * time.Hour
