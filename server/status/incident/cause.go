package incident

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/internal/diagnosis"
	"roster/internal/explain"
	"roster/internal/health/checkpart"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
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

// signatureOf returns what is equal for causes that are the same fault, also on other nodes and at other times.
func signatureOf(cause *v1.Reason, nodes Nodes) string {
	switch {
	case isSilence(cause) && weight(cause) == 2:
		return reasons.NodeDown
	case isSilence(cause):
		return reasons.NodeSuspect
	case isOfClients(cause):
		return cause.GetCode() + " " + checkpart.Clients + " " + cause.GetArgs()["daemons"]
	case isFailedCheck(cause):
		author := nodes(cmp.Or(explain.Nodes(cause)...))
		return cause.GetCode() + " " + strings.ToLower(explain.Fault(author, diagnosis.Quoted(cause)))
	}
	// A balancer that has lost its power has another fault than one that does not listen.
	return strings.Join(append([]string{cause.GetCode()}, explain.Values(cause, "name", "how")...), " ")
}

// particulars are the arguments of a cause that say what has failed, and how. Unlike nodes, they cannot be joined.
var particulars = []string{"name", "verifier", "identity", "address", "via", "pool", "store", "how"}

// sameArguments reports whether two causes are equal in some arguments.
func sameArguments(a, b *v1.Reason, names ...string) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return a.GetArgs()[name] != b.GetArgs()[name] })
}

// isFailedCheck reports whether the message of a cause says what has failed. That of a daemon that does not
// answer only says how far its next start is.
func isFailedCheck(cause *v1.Reason) bool {
	return explain.Is(cause, reasons.DaemonFails) && cause.GetArgs()["check"] != ""
}

// isOfClients reports whether a cause says that the real clients of a daemon fail. Its message ends with what the
// last ones got, which changes in the course of one fault.
func isOfClients(cause *v1.Reason) bool {
	return isFailedCheck(cause) && strings.HasPrefix(diagnosis.Quoted(cause).Cause, checkpart.Clients+": ")
}

// withSharedMessage returns a cause with only the beginning of its message that another cause has too.
func withSharedMessage(cause, other *v1.Reason) *v1.Reason {
	message := diagnosis.Quoted(cause)
	own, others := strings.Split(message.Cause, ": "), strings.Split(diagnosis.Quoted(other).Cause, ": ")
	shared := 0
	for shared < min(len(own), len(others)) && own[shared] == others[shared] {
		shared++
	}
	if shared == len(own) {
		return cause
	}
	message.Cause = strings.Join(own[:shared], ": ")
	return reasons.With(&v1.Reason{Code: cause.GetCode(), Args: cause.GetArgs()}, stored(message.Quote()))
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
		i.Causes[at] = joined(i.Causes[at], cause)
		return
	}
	i.Causes = slices.DeleteFunc(i.Causes, func(known *v1.Reason) bool { return explains(cause, known) })
	i.Causes = append(i.Causes, cause)
	slices.SortStableFunc(i.Causes, func(a, b *v1.Reason) int { return cmp.Compare(weight(b), weight(a)) })
	i.Causes = i.Causes[:min(len(i.Causes), mostCauses)]
}

// joined returns one cause for a known one and the same cause at a later time.
func joined(known, cause *v1.Reason) *v1.Reason {
	switch known.GetCode() {
	case reasons.SafeModeSilent: // it counts the nodes that were silent at one time
		if len(explain.Nodes(cause)) > len(explain.Nodes(known)) {
			return cause
		}
		return known
	case reasons.BalancerFails, reasons.BalancerHasNoNode: // it counts the balancers that worked at the worst time
		if workingBalancers(cause) < workingBalancers(known) {
			return cause
		}
		return known
	}
	if isOfClients(known) && isOfClients(cause) && !sameMessage(known, cause) {
		known = withSharedMessage(known, cause)
	}
	return withNames(known, cause, "nodes", "members", "addresses", "daemons")
}

func workingBalancers(cause *v1.Reason) int {
	count, _ := strconv.Atoi(cause.GetArgs()["working"]) // the cause of the only balancer has no count
	return count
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
// it says nothing about a node with another message. For a failed check, another message is another cause.
func sameCause(a, b *v1.Reason) bool {
	if a.GetCode() != b.GetCode() || !sameArguments(a, b, particulars...) {
		return false
	}
	if sameMessage(a, b) || isOfClients(a) && isOfClients(b) && sameArguments(a, b, "daemons") {
		return true
	}
	if isFailedCheck(a) && isFailedCheck(b) {
		return false
	}
	known, nodes := explain.Nodes(a), explain.Nodes(b)
	return len(nodes) == 0 || slices.Contains(known, nodes[0])
}

// sameMessage reports whether the messages of two causes differ only in their figures.
func sameMessage(a, b *v1.Reason) bool {
	return strings.EqualFold(diagnosis.SharedFault(diagnosis.Quoted(a), nil), diagnosis.SharedFault(diagnosis.Quoted(b), nil))
}

// addObstacles records the first obstacle of each code.
func addObstacles(i *v1.Incident, obstacles []*v1.Reason) {
	for _, r := range obstacles {
		if slice.Find(i.GetObstacles(), (*v1.Reason).GetCode, r.GetCode()) == nil {
			i.Obstacles = append(i.Obstacles, r)
		}
	}
}
