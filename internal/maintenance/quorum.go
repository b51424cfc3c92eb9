package maintenance

import (
	"cmp"
	"slices"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Quorum has the facts from which follows whether more members may stop. All lists have member ids.
type Quorum struct {
	Members []*v1.Member
	Voters  []string
	// Unavailable members do not answer, or lack committed entries.
	Unavailable []string
	// Spoken members may stop at any moment, although they may answer now.
	Spoken []string
}

// Without returns why the members would lose their quorum if these stopped too, or nil.
func (q Quorum) Without(stopping []string) *v1.Reason {
	var stopped, missing, spoken []string
	for _, m := range q.Members {
		switch id, name := m.GetId(), cmp.Or(m.GetName(), m.GetId()); {
		case !slices.Contains(q.Voters, id):
		case slices.Contains(stopping, id):
			stopped = append(stopped, name)
		case slices.Contains(q.Unavailable, id):
			missing = append(missing, name)
		case slices.Contains(q.Spoken, id):
			spoken = append(spoken, name)
		}
	}
	answering, needed := 0, len(q.Voters)/2+1
	for _, id := range q.Voters {
		if !slices.Contains(stopping, id) && !slices.Contains(q.Unavailable, id) && !slices.Contains(q.Spoken, id) {
			answering++
		}
	}
	if len(stopped) == 0 || answering >= needed {
		return nil
	}
	sorted := func(names []string) string { return reasons.List(slices.Sorted(slices.Values(names))) }
	return reasons.New(reasons.HostNeededForQuorum, "members", sorted(stopped), "answering", reasons.Number(answering),
		"voters", reasons.Number(len(q.Voters)), "needed", reasons.Number(needed), "missing", sorted(missing), "drained", sorted(spoken))
}

// GrantedMembers returns the members on the hosts that an active maintenance has granted.
func GrantedMembers(m *v1.Maintenance) (members []string) {
	for _, e := range m.GetNodes() {
		if Active(m) && Granted(e) {
			members = append(members, e.GetMembers()...)
		}
	}
	return members
}

// DrainedMembers returns the members on the hosts of all drained nodes except one. A drain
// announces that the host may stop.
func DrainedMembers(m *v1.Maintenance, nodes []*v1.Node, except string) (members []string) {
	for _, n := range nodes {
		if n.GetSettings().GetDrain() != nil && n.GetId() != except {
			members = append(members, MembersOf(m, n)...)
		}
	}
	return members
}

// MembersOf returns the members on the host of a node, as its agent or the leader found them.
func MembersOf(m *v1.Maintenance, n *v1.Node) []string {
	return slices.Concat(n.GetHostMembers(), Find(m, n.GetId()).GetMembers())
}
