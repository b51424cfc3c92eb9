package evidence

import (
	"slices"

	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// FailuresInARow is how many rounds of a verifier must fail before status is not OK.
const FailuresInARow = 2

// FailedPaths returns the paths of a verifier that have failed in at least so many rounds in a row,
// and the owners that failed at their last visit.
func (r Reports) FailedPaths(v *v1.Verifier, rounds uint32) (all List) {
	for _, p := range v.GetPaths() {
		last := p.GetLast()
		public := last.GetVia() != ""
		isNews := contradicts(r.Node(last.GetNode()), last.GetService(), v.GetRoundTime().AsTime())
		if public {
			isNews = !leadsToFailingOwner(v, last, rounds)
		}
		if p.GetFailures() < rounds || !isNews {
			continue
		}
		i := Item{Why: AboutPath(reasons.VerifyFails, v, last, "step", enum.Word(last.GetStep()))}
		switch {
		case public:
			i.Key = keyOf("public", v.GetName(), last.GetService())
		case last.GetStep() == v1.VerifyStep_VERIFY_STEP_ARRIVE: // any node on the message's way may have lost it
			i.Key = keyOf("arrival", v.GetName())
		default:
			i.Node = last.GetNode()
			if OwnerFails(v, p) {
				i.Node, i.Why.Args["nodes"] = p.GetOwnerNode(), p.GetOwnerNode()
			}
			i.Key = keyOf("verifier", v.GetName(), last.GetService(), i.Node)
		}
		all = append(all, i)
	}
	return append(all, r.failedOwners(v, all)...)
}

// leadsToFailingOwner reports whether a session has failed at a public address because the mailbox's owner fails.
// The paths of the nodes name that owner. The address is not at fault, and neither is any other changed node.
func leadsToFailingOwner(v *v1.Verifier, public *v1.VerifyResult, rounds uint32) bool {
	return public.GetStep() >= v1.VerifyStep_VERIFY_STEP_LOGIN && AnyPathOf(v, public.GetService(), func(p *v1.VerifyPath) bool {
		return p.GetOwnerNode() != "" && p.GetFailures() >= rounds && failsAtOwner(v, p, p.GetOwnerNode())
	})
}

// PathKey returns the key of one kind of evidence about a path.
func PathKey(kind string, v *v1.Verifier, p *v1.VerifyPath) string {
	return keyOf(kind, v.GetName(), p.GetLast().GetService(), p.GetLast().GetNode())
}

// AboutPath returns a reason that names a path, and quotes the server's answer.
func AboutPath(code string, v *v1.Verifier, r *v1.VerifyResult, args ...string) *v1.Reason {
	args = append(args, "verifier", v.GetName(), "services", r.GetService(), "nodes", r.GetNode(), "via", r.GetVia())
	return reasons.With(reasons.New(code, args...), reasons.Quote(r.GetAnswer()))
}

// AnyPathOf reports whether a path of a service matches, on any node.
func AnyPathOf(v *v1.Verifier, service string, matches func(*v1.VerifyPath) bool) bool {
	return slices.ContainsFunc(v.GetPaths(), func(p *v1.VerifyPath) bool { return p.GetLast().GetService() == service && matches(p) })
}

// FailedLast reports whether a path has failed, and has not passed since.
func FailedLast(p *v1.VerifyPath) bool { return p.GetFailTime() != nil }
