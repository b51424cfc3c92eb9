package review

import (
	"slices"

	"roster/fsm"
	"roster/internal/evidence"
	"roster/internal/maintenance"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// Trials returns the changed nodes that must open a verifier's mailbox before they get other users, each
// with the groups of the verifiers' accounts.
func Trials(s *fsm.State) map[string]usergroup.Set {
	r, trials := In(s), map[string]usergroup.Set{}
	r.Canary(s.RolloutOrder().GetCanary(), s.Topology()).addTrials(trials)
	if m := s.Maintenance(); maintenance.Active(m) {
		r.Maintenance(m, maintenance.In(m, maintenance.Baking, maintenance.Done)...).addTrials(trials)
	}
	return trials
}

func (w Work) addTrials(trials map[string]usergroup.Set) {
	for _, v := range w.reports.Verifiers {
		for _, n := range w.changed {
			if mailbox := w.mailboxToOpen(v, n); mailbox != nil {
				trials[n.GetId()] = trials[n.GetId()].Or(usergroup.From(mailbox.GetGroups()))
			}
		}
	}
}

// mailboxToOpen returns the mailbox of a verifier with which a changed node must still work, or nil. An
// owner that can be read may still lose deliveries, so any new failure prolongs its trial.
func (w Work) mailboxToOpen(v *v1.Verifier, n *v1.Node) *v1.VerifyMailbox {
	mayHaveCaused := func(i evidence.Item) bool { return w.mayHaveCaused(n, i) }
	for _, a := range w.awaitedServices(v, n) {
		if !w.mustOpenMailbox(v, n, a) {
			continue
		}
		mailbox := evidence.MailboxAt(v, n, a.GetService())
		failsAsOwner := mailbox.GetOwnerNode() == n.GetId() && slices.ContainsFunc(w.reports.FailedPaths(v, 1), mayHaveCaused)
		if failsAsOwner || !w.proven(v, n, a) {
			return mailbox
		}
	}
	return nil
}

// mustOpenMailbox reports whether a pass through a service does not prove it: the work has started it, and its
// node will own users. A canary may have changed only another daemon of the node.
func (w Work) mustOpenMailbox(v *v1.Verifier, n *v1.Node, a *v1.Assignment) bool {
	started := !evidence.StartOf(a).Before(w.began)
	return started && evidence.MailboxAt(v, n, a.GetService()) != nil && slices.Contains(w.reports.owners, n.GetId())
}
