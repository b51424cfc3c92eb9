package evidence

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// A mailbox in the test group visits all owners in turn. Its paths show only the present owner, so the
// mailbox keeps the last result of each one.

// opensWithin is how long a new owner needs to open the group that a table has given it.
const opensWithin = 3 * time.Second

// Visits reports whether a mailbox is in the test group.
func Visits(m *v1.VerifyMailbox) bool {
	return usergroup.From(m.GetGroups()) == usergroup.Set{}.With(usergroup.Test)
}

// MovedDuring reports whether a mailbox has moved during a round. Such a round proves nothing: its failures would
// count against the nodes that only passed its sessions on.
func MovedDuring(m *v1.VerifyMailbox, t *v1.UserTable, began, now time.Time) bool {
	// A move that lies ahead is from a clock that was wrong, and must not hide all rounds until then.
	movedSince := func(moved, since time.Time) bool { return moved.After(since) && !moved.After(now) }
	if movedSince(m.GetChangeTime().AsTime(), began) {
		return true
	}
	// A visit that was called off has changed no owner.
	visit := t.GetTests().GetVisiting() || movedSince(t.GetTests().GetVisitTime().AsTime(), began.Add(-opensWithin))
	return visit && usergroup.From(m.GetGroups()).Has(usergroup.Test)
}

// keptOwners returns the results of those owners that still have a group.
func keptOwners(owners []*v1.VerifyOwner, t *v1.UserTable) []*v1.VerifyOwner {
	return slice.Filter(owners, func(o *v1.VerifyOwner) bool {
		return slices.ContainsFunc(t.GetHosts(), func(h *v1.UserHost) bool {
			return h.GetNode() == o.GetNode() && len(h.GetOwned()) > 0
		})
	})
}

// NoteVisits adds a round to the results of the owners. It follows [NoteOwners].
func NoteVisits(v *v1.Verifier) {
	for i, before := range v.GetMailboxes() {
		owner := before.GetOwnerNode()
		if !Visits(before) || owner == "" || v.GetRoundTime().AsTime().Before(before.GetChangeTime().AsTime()) {
			continue
		}
		after := proto.CloneOf(before)
		after.Visited = slices.DeleteFunc(after.Visited, func(o *v1.VerifyOwner) bool { return o.GetNode() == owner })
		after.Visited = append(after.Visited, nextResult(v, owner, slice.Find(before.GetVisited(), (*v1.VerifyOwner).GetNode, owner)))
		slices.SortFunc(after.Visited, func(a, b *v1.VerifyOwner) int { return strings.Compare(a.GetNode(), b.GetNode()) })
		v.Mailboxes[i] = after
	}
}

// nextResult returns the result of an owner after a round. A round without a failure ends an earlier one
// only if the work that failed has passed.
func nextResult(v *v1.Verifier, owner string, old *v1.VerifyOwner) *v1.VerifyOwner {
	o := &v1.VerifyOwner{Node: owner, RoundTime: v.GetRoundTime()}
	for _, p := range v.GetPaths() {
		if failsAtOwner(v, p, owner) {
			o.Failures, o.Failure = old.GetFailures()+1, proto.CloneOf(p.GetLast())
			o.Failure.Node = owner
			return o
		}
	}
	service := old.GetFailure().GetService()
	isTested := func(p *v1.VerifyPath) bool { return p.GetLast().GetOutcome() != Absent }
	if AnyPathOf(v, service, isTested) && !passesAt(v, service, owner) {
		o.Failures, o.Failure = old.GetFailures(), old.GetFailure()
	}
	return o
}

// failsAtOwner reports whether a path has failed at the mailbox, and no other path of its service has worked.
// A message that does not arrive does not say which store it was for, so that counts only with one mailbox.
func failsAtOwner(v *v1.Verifier, p *v1.VerifyPath, owner string) bool {
	last := p.GetLast()
	inSession := p.GetOwnerNode() == owner && last.GetStep() >= v1.VerifyStep_VERIFY_STEP_LOGIN
	inDelivery := last.GetStep() == v1.VerifyStep_VERIFY_STEP_ARRIVE && len(v.GetMailboxes()) == 1
	return last.GetOutcome() == Failed && last.GetNode() != "" && (inSession || inDelivery) && !passesAt(v, last.GetService(), owner)
}

// passesAt reports whether a service has passed on some path that does not lead to another owner.
func passesAt(v *v1.Verifier, service, owner string) bool {
	return AnyPathOf(v, service, func(p *v1.VerifyPath) bool {
		return p.GetLast().GetOutcome() == Passed && cmp.Or(p.GetOwnerNode(), owner) == owner
	})
}

// failedOwners returns the confirmed failures of owners that the paths of a verifier no longer show.
func (r Reports) failedOwners(v *v1.Verifier, shown List) (all List) {
	shows := func(key string) bool { return slices.ContainsFunc(shown, func(i Item) bool { return i.Key == key }) }
	for _, m := range v.GetMailboxes() {
		for _, o := range m.GetVisited() {
			failure := o.GetFailure()
			key := keyOf("verifier", v.GetName(), failure.GetService(), o.GetNode())
			isShown := shows(key) || failure.GetStep() == v1.VerifyStep_VERIFY_STEP_ARRIVE && shows(keyOf("arrival", v.GetName()))
			if o.GetFailures() >= FailuresInARow && node.Live(r.Node(o.GetNode())) && !isShown {
				all = append(all, Item{Key: key, Node: o.GetNode(), Why: AboutPath(reasons.VerifyFails, v, failure, "step", enum.Word(failure.GetStep()))})
			}
		}
	}
	return all
}
