package whatif

import (
	"errors"
	"slices"

	"roster/fsm/placement"
	"roster/fsm/users"
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

type (
	// Users decides which node owns which users.
	Users = users.Cluster
	// Fencing has what only the leader knows about fences.
	Fencing = users.Fencing
	// UserFindings is what status says about users.
	UserFindings = users.Findings
)

// ErrUsers says that some node of a store cannot keep to its own users.
var ErrUsers = errors.New("`users` cannot change now")

// Users returns the rules for the users of the cluster.
func (c *Cluster) Users() Users {
	return Users{Cluster: c.forTraffic(nil), Tables: c.UserTables, Epoch: c.Epoch, Revision: c.Revision, RolledBack: c.RolledBack, Now: c.Now}
}

// checkUsers is like checkDNS, for the users of Dovecot.
func (c *Cluster) checkUsers(effective *v1.Topology, target *placement.Target) ([]*v1.Reason, error) {
	if len(c.UserTables) == 0 && !health.AsksForUsers(effective) {
		return nil, nil
	}
	after := assigned(c.Nodes, target.Wanted(effective), target.StandInServices())
	notices, against := c.Users().Preview(effective, after)
	return c.refuseNew(effective, ErrUsers, against, notices)
}

// stranded says which users stay offline after the loss of some nodes and members. A fence also ends
// the members on a node's host.
func (c *Cluster) stranded(lost []*v1.Node, members ...string) []*v1.Reason {
	if !slices.ContainsFunc(lost, func(n *v1.Node) bool { return users.MayOwn(c.Topology, n) }) {
		return nil
	}
	ids, gone := map[string]bool{}, map[string]bool{}
	for _, n := range lost {
		ids[n.GetId()], members = true, append(members, n.GetHostMembers()...)
	}
	for _, id := range members {
		gone[id] = true
	}
	var halted *v1.Reason
	voters := votersOf(c.Members)
	if left, quorum := voters.without(gone); !quorum {
		halted = voters.quorumLostReason(left)
	} else if mode := c.withNodesDown(ids).Restraints.SafeMode; mode != nil && !mode.GetCausedByChecks() {
		halted = reasons.New(reasons.SafeModeHolds)
	}
	return c.Users().Stranded(lost, halted)
}

// assumesFence returns a note if a pool has `users`, and no agent says whether it can fence, or whether
// its fence works.
func (c *Cluster) assumesFence() []*v1.Reason {
	if len(c.UserTables) > 0 || !health.AsksForUsers(c.Topology) {
		return c.Users().UntestedFences()
	}
	return []*v1.Reason{reasons.New(reasons.FenceAssumed)}
}

// failedFenceTests returns the nodes for which some agent's test of the fence fails, sorted.
func failedFenceTests(nodes []*v1.Node) (ids []string) {
	for _, n := range nodes {
		for id, passed := range node.Users(n).GetFenceTests() {
			if !passed {
				ids = append(ids, id)
			}
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}
