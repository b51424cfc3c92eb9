package finding

import (
	"google.golang.org/protobuf/proto"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// sharedFaults takes the sentences about the health of services that are still ready. It returns one for
// each fault, with all its nodes and services, and the message of the first node.
func (g *grouping) sharedFaults() (all []*v1.Reason) {
	for _, same := range byFault(g.take(is(reasons.ServiceHasGrade))) {
		r := proto.CloneOf(same[0])
		r.Args["node"], r.Args["service"] = reasons.List(nodesOf(same...)), reasons.List(values(same, "service"))
		all = append(all, r)
	}
	for _, same := range byFault(g.take(isUnknownHealth)) {
		r := proto.CloneOf(same[0])
		r.Args["nodes"], r.Args["services"] = reasons.List(nodesOf(same...)), reasons.List(values(same, "services"))
		delete(r.Args, "node")
		all = append(all, r)
	}
	return all
}

func isUnknownHealth(r *v1.Reason) bool {
	return r.GetCode() == reasons.ObservationUnknown && r.GetArgs()["what"] == "health"
}

// byFault groups the sentences that have the same signal and fault.
func byFault(all []*v1.Reason) (groups [][]*v1.Reason) {
	at := map[[2]string]int{}
	for _, r := range all {
		fault := [2]string{r.GetArgs()["signal"], faultOf(r)}
		if _, known := at[fault]; !known {
			at[fault], groups = len(groups), append(groups, nil)
		}
		groups[at[fault]] = append(groups[at[fault]], r)
	}
	return groups
}
