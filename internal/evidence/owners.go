package evidence

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// With `users`, each node passes a verifier's sessions to the one node that owns its mailbox. So a round
// tests that owner's work on mailboxes, and only the way through the others.

// Locate returns a mailbox with the owner that a table gives it. If it has accounts, the table also gives it its
// groups. If nothing has changed, it returns before, which may be nil.
func Locate(before *v1.VerifyMailbox, groups []byte, accounts []string, t *v1.UserTable, now *timestamppb.Timestamp) *v1.VerifyMailbox {
	if len(accounts) > 0 {
		var current usergroup.Set
		for _, hash := range accounts {
			current = current.With(usergroup.TestsIn(t).OfHash(hash))
		}
		groups = current.Bytes()
	}
	after := &v1.VerifyMailbox{Store: t.GetStore(), Groups: groups, Accounts: accounts, ChangeTime: now}
	for _, h := range t.GetHosts() {
		ownsAll := usergroup.From(groups).Without(usergroup.From(h.GetOwned())).Empty()
		if ownsAll && usergroup.On(t.GetGrouping()) && !t.GetRecovering() {
			after.OwnerNode = h.GetNode()
		}
	}
	if Visits(after) { // otherwise no further round could end the failure of an owner
		after.Visited = keptOwners(before.GetVisited(), t)
	}
	if before != nil && before.GetOwnerNode() == after.GetOwnerNode() && slices.Equal(before.GetGroups(), groups) {
		after.ChangeTime = before.GetChangeTime()
	}
	if proto.Equal(before, after) {
		return before
	}
	return after
}

// MailboxAt returns the mailbox to which a node passes the sessions of a service, or nil.
func MailboxAt(v *v1.Verifier, n *v1.Node, service string) *v1.VerifyMailbox {
	if !node.HasUsers(n, service) {
		return nil
	}
	return slice.Find(v.GetMailboxes(), (*v1.VerifyMailbox).GetStore, node.Users(n).GetStore())
}

// NoteOwners completes the paths that [AddRound] has just made for a verifier. No other host opens a
// mailbox that has an owner. So a round that began after the last move has tested that owner.
func NoteOwners(v *v1.Verifier, began time.Time, record func(id string) *v1.Node) {
	for _, p := range v.GetPaths() {
		last := p.GetLast()
		mailbox := MailboxAt(v, record(last.GetNode()), last.GetService())
		if mailbox == nil || last.GetOutcome() == Absent || began.Before(mailbox.GetChangeTime().AsTime()) {
			continue
		}
		p.OwnerNode = mailbox.GetOwnerNode()
		switch {
		case p.GetOwnerNode() != last.GetNode():
		case last.GetOutcome() == Passed:
			p.OwnPassTime = p.GetPassTime()
		default:
			p.OwnPassTime = nil
		}
	}
}

// OwnerFails reports whether another node than its own has kept a path from passing: the session came as
// far as the login, and no way to the mailbox's owner has worked.
func OwnerFails(v *v1.Verifier, p *v1.VerifyPath) bool {
	last := p.GetLast()
	passesOn := p.GetOwnerNode() != "" && p.GetOwnerNode() != last.GetNode()
	reachesOwner := func(other *v1.VerifyPath) bool {
		return other.GetOwnerNode() == p.GetOwnerNode() && other.GetLast().GetOutcome() == Passed
	}
	return passesOn && last.GetStep() >= v1.VerifyStep_VERIFY_STEP_LOGIN && !AnyPathOf(v, last.GetService(), reachesOwner)
}
