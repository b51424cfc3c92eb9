package placement

import (
	"slices"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// losses records the services that the members of the pools cannot serve now.
type losses struct {
	*membership
	lostMembers [][]int        // by pool: members that have lost one of its services
	lostFrom    [][]lostMember // by service: the nodes that have lost it
	cannotStart []bool         // by service; see neverStarted
}

// lostMember is a node that has lost a service of its pool.
type lostMember struct{ node, pool int }

// noNode is used in place of a lost node when a floor is not met but no node was lost.
const noNode = -1

// findLosses finds the services that nodes have lost, or give up because they are drained.
// If several pools of a node have the same service, the loss counts only for the first pool.
func (m *membership) findLosses() *losses {
	l := &losses{membership: m, lostMembers: make([][]int, len(m.pools)), lostFrom: make([][]lostMember, len(m.services))}
	for i := range m.nodes {
		n := &m.nodes[i]
		for s, f := range n.services {
			if n.drained && f.asMember != absent && f.pool != noPool {
				l.lostFrom[s] = append(l.lostFrom[s], lostMember{i, int(f.pool)})
			}
		}
		for at, k := range m.slots[i] {
			lost := false
			for _, s := range m.pools[k].services {
				if n.hasLost(s) && !m.anyHas(m.slots[i][:at], s) {
					l.lostFrom[s] = append(l.lostFrom[s], lostMember{i, k})
					lost = true
				}
			}
			if lost {
				l.lostMembers[k] = append(l.lostMembers[k], i)
			}
		}
	}
	l.cannotStart = make([]bool, len(m.services))
	for s := range m.services {
		l.cannotStart[s] = len(l.lostFrom[s]) > 0 && m.neverStarted(s)
	}
	return l
}

// failedStarts is the number of nodes on which a new service must fail before Roster assumes
// that the fault is in the service, and not in the nodes.
const failedStarts = 2

// neverStarted reports whether a service has not been ready on any node, and has failed on
// failedStarts nodes. Stand-ins would only carry the fault to all other nodes.
func (c *cluster) neverStarted(s int) bool {
	if c.floors[s].all[0].least > 0 {
		return false // a floor comes into force only when its nodes are ready
	}
	name, failed := c.services[s].GetName(), 0
	for i := range c.nodes {
		n := &c.nodes[i]
		if node.WasReady(n.Node, name) {
			return false
		}
		if n.host.Fails[s] || slices.ContainsFunc(n.GetBackoffs(), func(b *v1.Backoff) bool { return b.GetService() == name }) {
			failed++
		}
	}
	return failed >= failedStarts
}

// vacant returns how many open slots of a pool are not reserved for a node.
func (l *losses) vacant(k int) int {
	if kind(l.pools[k].Pool) == byAll {
		return 0
	}
	return l.openings[k].wanted - l.openings[k].got - len(l.reserved[k])
}

// firstInNeed returns the first of the given pools that has an open slot or a member that
// has lost a service. If there is none, it returns the first pool.
func (l *losses) firstInNeed(pools []int) int {
	at := slices.IndexFunc(pools, func(k int) bool { return l.vacant(k) > 0 || len(l.lostMembers[k]) > 0 })
	return pools[max(at, 0)]
}
