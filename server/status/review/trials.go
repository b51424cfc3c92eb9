package review

import (
	"slices"
	"strings"

	"roster/fsm"
	"roster/internal/evidence"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/users/usergroup"
	"roster/internal/verify/plan"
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

// Mailboxes returns the groups of the accounts in a verifier's report, for each store with `users`.
// Dovecot may know an account by its address or by its login, and usually writes it in lower case.
func Mailboxes(s *fsm.State, report *v1.ReportVerifierRequest) (all []*v1.VerifyMailbox) {
	for _, t := range s.UserTables() {
		var groups usergroup.Set
		for _, r := range report.GetRound().GetResults() {
			n := s.Node(r.GetNode())
			if !plan.Reads(r.GetService()) || !node.HasUsers(n, r.GetService()) || node.Users(n).GetStore() != t.GetStore() {
				continue
			}
			for _, name := range []string{r.GetUser(), report.GetLogins()[r.GetUser()]} {
				if name != "" {
					groups = groups.With(usergroup.Of(t.GetGrouping(), name)).With(usergroup.Of(t.GetGrouping(), strings.ToLower(name)))
				}
			}
		}
		if usergroup.On(t.GetGrouping()) && !groups.Empty() {
			all = append(all, &v1.VerifyMailbox{Store: t.GetStore(), Groups: groups.Bytes()})
		}
	}
	return all
}
