package whatif

import (
	"slices"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/effect"
	"roster/fsm/floor"
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// lostServers returns the shared servers that a loss may stop, because a lost node is ready
// for them.
func lostServers(shared floor.Shared, lost map[string]bool) floor.Shared {
	return slices.DeleteFunc(slices.Clone(shared), func(server *floor.Server) bool {
		return !slices.ContainsFunc(server.Nodes, func(n *v1.Node) bool { return lost[n.GetId()] && node.CountsForFloor(n, server.Service) })
	})
}

// withoutServers forecasts the cluster for the planner, after shared servers have stopped with lost nodes.
// The service then fails on the other nodes that claim the address, and cannot start there.
func (c *Cluster) withoutServers(servers floor.Shared, lost map[string]bool) *Cluster {
	now, never := timestamppb.New(c.Now), timestamppb.New(c.Now.Add(longAgo))
	for _, server := range servers {
		others := map[string]bool{}
		for _, n := range server.Nodes {
			others[n.GetId()] = !lost[n.GetId()]
		}
		c = c.editNodes(others, func(n *v1.Node) {
			if node.CountsForFloor(n, server.Service) {
				n.Reports = health.WithReport(n.GetReports(), &v1.ServiceReport{Service: server.Service, State: v1.ServiceState_SERVICE_STATE_FAILING, ChangeTime: now})
				effect.Ready(n, server.Service, false, c.Now)
			}
			n.Backoffs = slices.Insert(slices.Clone(n.GetBackoffs()), 0, &v1.Backoff{Service: server.Service, Failures: 1, LastFailureTime: never})
		})
	}
	return c
}

// without returns the nodes that are not lost.
func without(nodes []*v1.Node, lost map[string]bool) []*v1.Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *v1.Node) bool { return lost[n.GetId()] })
}

// idsOf returns the ids of some nodes.
func (s *lossAnalysis) idsOf(nodes []int) map[string]bool {
	names := make(map[string]bool, len(nodes))
	for _, i := range nodes {
		names[s.nodes[i].GetId()] = true
	}
	return names
}

// sharesServer reports whether one of the nodes shares a server with another node.
func (s *lossAnalysis) sharesServer(nodes []int) bool {
	return len(s.shared) > 0 && slices.ContainsFunc(nodes, func(i int) bool { return len(s.serversOf[s.nodes[i].GetId()]) > 0 })
}

// hit returns the cluster after a loss has stopped shared servers. The records of the lost
// nodes are unchanged.
func (s *lossAnalysis) hit(lost map[string]bool) *Cluster {
	return s.c.withoutServers(lostServers(s.shared, lost), lost)
}

// serversByNode returns, by node id, the indexes of the servers that the node shares.
func serversByNode(shared floor.Shared) map[string][]int {
	of := map[string][]int{}
	for i, server := range shared {
		for _, n := range server.Nodes {
			of[n.GetId()] = append(of[n.GetId()], i)
		}
	}
	return of
}

// remaining counts like s.reliable, but without the shared servers that stop with lost nodes.
func (s *lossAnalysis) remaining(lost map[string]bool) reliable {
	r := s.reliable
	r.stopped = lostServers(s.shared, lost)
	return r
}
