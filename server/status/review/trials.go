package review

import (
	"slices"

	"roster/fsm"
	"roster/internal/evidence"
	"roster/internal/node"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// Trials returns the unproven nodes that must open a verifier's mailbox before they get other users, each
// with the groups of the verifiers' accounts.
func Trials(s *fsm.State) map[string]usergroup.Set { return In(s).trials() }

func (r Reports) trials() map[string]usergroup.Set {
	trials := map[string]usergroup.Set{}
	for _, n := range r.Nodes {
		for _, u := range n.GetUnproven() {
			if !u.GetAwaitsTest() || !evidence.ShouldServe(node.Assignment(n, u.GetService())) {
				continue
			}
			for _, v := range r.Verifiers {
				if r.mustOpenMailbox(v, n, u.GetService()) {
					groups := evidence.MailboxAt(v, n, u.GetService()).GetGroups()
					trials[n.GetId()] = trials[n.GetId()].Or(usergroup.From(groups))
				}
			}
		}
	}
	return trials
}

// mustOpenMailbox reports whether a pass through a service does not prove it, because its node will own users.
func (r Reports) mustOpenMailbox(v *v1.Verifier, n *v1.Node, service string) bool {
	return evidence.MailboxAt(v, n, service) != nil && slices.Contains(r.owners(), n.GetId())
}
