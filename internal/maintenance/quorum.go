package maintenance

import (
	"cmp"
	"slices"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Quorum has the facts from which follows whether more members may stop. All lists have member ids.
type Quorum struct {
	Members []*v1.Member
	Voters  []string
	// Unavailable members do not answer, or lack committed entries.
	Unavailable []string
	// Granted members are on hosts that a maintenance has granted. Spoken ones are on drained hosts.
	// Both may stop at any moment, although they may answer now.
	Granted, Spoken []string
}

// Votes is the count of a [Quorum] without some members.
type Votes struct {
	answering, voters int
	// These have the names of the voters that do not count.
	stopped, missing, granted, spoken []string
}

// Count counts the voters that are left if these members stop too.
func (q Quorum) Count(stopping []string) Votes {
	v := Votes{voters: len(q.Voters)}
	for _, id := range q.Voters {
		var list *[]string
		switch {
		case slices.Contains(stopping, id):
			list = &v.stopped
		case slices.Contains(q.Unavailable, id):
			list = &v.missing
		case slices.Contains(q.Granted, id):
			list = &v.granted
		case slices.Contains(q.Spoken, id):
			list = &v.spoken
		default:
			v.answering++
			continue
		}
		if m := slice.Find(q.Members, (*v1.Member).GetId, id); m != nil {
			*list = append(*list, cmp.Or(m.GetName(), id))
		}
	}
	return v
}

func (v Votes) needed() int { return v.voters/2 + 1 }

// Enough reports whether the voters that are left have the majority.
func (v Votes) Enough() bool { return v.answering >= v.needed() }

// Reason returns the count as a reason with a code. more are further arguments.
func (v Votes) Reason(code string, more ...string) *v1.Reason {
	sorted := func(names []string) string { return reasons.List(slices.Sorted(slices.Values(names))) }
	return reasons.New(code, append([]string{
		"members", sorted(v.stopped), "answering", reasons.Number(v.answering), "voters", reasons.Number(v.voters), "needed", reasons.Number(v.needed()),
		"missing", sorted(v.missing), "granted", sorted(v.granted), "drained", sorted(v.spoken),
	}, more...)...)
}

// Without returns why the members would lose their quorum if these stopped too, or nil.
func (q Quorum) Without(stopping []string) *v1.Reason {
	if v := q.Count(stopping); len(v.stopped) > 0 && !v.Enough() {
		return v.Reason(reasons.HostNeededForQuorum)
	}
	return nil
}

// WithoutVoter returns why the other voters would lack their majority if one were removed, or nil.
func (q Quorum) WithoutVoter(id string) *v1.Reason {
	v := q.afterRemoval([]string{id})
	if v.Enough() {
		return nil
	}
	return v.Reason(reasons.StopBreaksQuorum)
}

// CheckRemoval returns why the other voters cannot do without some members, or nil. It warns if they would survive
// no further loss.
func (q Quorum) CheckRemoval(ids []string) (against, warning *v1.Reason) {
	switch v := q.afterRemoval(ids); {
	case !v.Enough():
		return v.Reason(reasons.QuorumNeedsMember, "only", reasons.Flag(v.voters == 0)), nil
	case v.voters == v.needed():
		return nil, v.Reason(reasons.FewMembersLeft)
	}
	return nil, nil
}

// afterRemoval counts the voters that are left if some members are removed. That lowers the majority too.
func (q Quorum) afterRemoval(ids []string) Votes {
	v := q.Count(ids)
	v.voters -= len(slice.Filter(q.Voters, func(id string) bool { return slices.Contains(ids, id) }))
	return v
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
