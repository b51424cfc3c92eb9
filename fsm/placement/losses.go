package placement

import "slices"

// losses records the services that the members of the pools cannot serve now.
type losses struct {
	*membership
	lostMembers [][]int        // by pool: members that have lost one of its services
	lostFrom    [][]lostMember // by service: the nodes that have lost it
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
	return l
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
