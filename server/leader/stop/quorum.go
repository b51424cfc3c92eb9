package stop

import (
	"slices"

	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// quorum reports whether a majority of the voters is left without some members. why is nil if no voter
// stops. Its argument `spare` is set if the majority is lost only because other members do not
// answer, or are on granted hosts.
func (s Site) quorum(stopping, nodes []string, drain bool) (ok bool, why *v1.Reason) {
	if !slices.ContainsFunc(stopping, func(id string) bool { return slices.Contains(s.Voters, id) }) {
		return true, nil
	}
	q := s.presentQuorum()
	votes := q.Count(stopping)
	spare := !votes.Enough() && maintenance.Quorum{Voters: s.Voters}.Count(stopping).Enough()
	if drain && votes.Enough() {
		q.Spoken = s.onDrained(nodes)
		votes = q.Count(stopping)
	}
	code := reasons.StopKeepsQuorum
	if !votes.Enough() {
		code = reasons.StopBreaksQuorum
	}
	return votes.Enough(), votes.Reason(code, "spare", reasons.Flag(spare))
}

// presentQuorum returns the voters, with those that do not answer or that a maintenance may stop.
func (s Site) presentQuorum() maintenance.Quorum {
	node := func(id string) *v1.Node { return slice.Find(s.Cluster.Nodes, (*v1.Node).GetId, id) }
	return maintenance.Quorum{Members: s.Cluster.Members, Voters: s.Voters, Unavailable: s.Unavailable(), Granted: maintenance.MayStop(s.Maintenance, node)}
}

// NeededForQuorum returns why the members need the host of a node, or nil. They do not need one whose
// members are lost already.
func (s Site) NeededForQuorum(n *v1.Node) *v1.Reason {
	answering := slice.Filter(s.membersOn([]*v1.Node{n}), func(id string) bool { return !slices.Contains(s.Unavailable(), id) })
	if ok, why := s.quorum(answering, nil, false); !ok {
		return why
	}
	return nil
}

// membersOn returns the members on the hosts of nodes, also those that the maintenance remembers.
func (s Site) membersOn(nodes []*v1.Node) []string {
	members := s.On(nodes...)
	for _, n := range nodes {
		members = append(members, maintenance.MembersOf(s.Maintenance, n)...)
	}
	return members
}

// onDrained returns the members on the hosts of the drained nodes other than those in except.
func (s Site) onDrained(except []string) []string {
	return s.membersOn(slice.Filter(s.Cluster.Nodes, func(n *v1.Node) bool { return isDrained(n) && !slices.Contains(except, n.GetId()) }))
}

// Facts returns what Apply needs to check the quorum again before the host of a node stops.
func (s Site) Facts(n *v1.Node) *storev1.MemberFacts {
	facts := &storev1.MemberFacts{Voters: s.Voters, OnHost: s.membersOn([]*v1.Node{n})}
	if len(facts.GetOnHost()) > 0 {
		facts.Unavailable, facts.OnDrained = s.Unavailable(), s.onDrained([]string{n.GetId()})
	}
	return facts
}
