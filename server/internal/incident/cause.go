package incident

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/internal/diagnosis"
	"roster/internal/diagnosis/agenttext"
	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/internal/problems"
)

// withNames returns a reason that also has the names in some lists of another one.
func withNames(r, other *v1.Reason, lists ...string) *v1.Reason {
	r = proto.CloneOf(r)
	for _, list := range lists {
		if r.GetArgs()[list] != "" {
			r.Args[list] = reasons.List(problems.Sorted(append(explain.Values(r, list), explain.Values(other, list)...)))
		}
	}
	return r
}

// addCause records a cause, unless a known one explains it.
func addCause(i *v1.Incident, cause *v1.Reason) {
	if !slices.ContainsFunc(i.GetCauses(), func(known *v1.Reason) bool { return explains(known, cause) }) {
		addOwnCause(i, cause)
	}
}

// addOwnCause records a cause in place of those that it explains.
func addOwnCause(i *v1.Incident, cause *v1.Reason) {
	if at := indexOfCause(i.GetCauses(), cause); at >= 0 && !explains(cause, i.Causes[at]) {
		i.Causes[at] = withNames(i.Causes[at], cause, "nodes", "members", "addresses", "daemons")
		return
	}
	i.Causes = slices.DeleteFunc(i.Causes, func(known *v1.Reason) bool { return explains(cause, known) })
	i.Causes = append(i.Causes, cause)
	slices.SortStableFunc(i.Causes, func(a, b *v1.Reason) int { return cmp.Compare(weight(b), weight(a)) })
	i.Causes = i.Causes[:min(len(i.Causes), mostCauses)]
}

// explains reports whether another cause may be only a sign of this one. A sick daemon does not explain why
// a host or a member is not heard.
func explains(cause, other *v1.Reason) bool {
	isUnheard := isOfMembers(other) || explain.Is(other, reasons.NodeSuspect)
	return weight(cause) > weight(other) && (isSilence(cause) || !isUnheard)
}

// putFirst makes a cause the main one. If it had no room, the last one is left out.
func putFirst(i *v1.Incident, cause *v1.Reason) {
	if at := indexOfCause(i.GetCauses(), cause); at >= 0 {
		cause = i.Causes[at]
		i.Causes = slices.Delete(i.Causes, at, at+1)
	}
	i.Causes = slices.Insert(i.Causes[:min(len(i.Causes), mostCauses-1)], 0, cause)
}

func indexOfCause(all []*v1.Reason, cause *v1.Reason) int {
	return slices.IndexFunc(all, func(known *v1.Reason) bool { return sameCause(known, cause) })
}

// sameCause reports whether one cause can stand for another. The message of a node changes over time, but
// it says nothing about a node with another message.
func sameCause(a, b *v1.Reason) bool {
	if a.GetCode() != b.GetCode() {
		return false
	}
	if agenttext.Fault(diagnosis.Quoted(a), nil) == agenttext.Fault(diagnosis.Quoted(b), nil) {
		return true
	}
	known, nodes := explain.Nodes(a), explain.Nodes(b)
	return len(nodes) == 0 || slices.Contains(known, nodes[0])
}

// addObstacles records the first obstacle of each code.
func addObstacles(i *v1.Incident, obstacles []*v1.Reason) {
	for _, r := range obstacles {
		if slice.Find(i.GetObstacles(), (*v1.Reason).GetCode, r.GetCode()) == nil {
			i.Obstacles = append(i.Obstacles, r)
		}
	}
}
