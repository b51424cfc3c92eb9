package review

import (
	"slices"
	"strings"
	"time"

	"roster/fsm"
	"roster/fsm/users"
	"roster/internal/evidence"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/internal/verify/plan"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
)

// pauseBegins is the time after a report in which a visit may begin. It then ends before the next round.
const pauseBegins = 5 * time.Second

// Mailboxes returns the groups of the accounts in a verifier's report, for each store with `users`.
func Mailboxes(s *fsm.State, report *v1.ReportVerifierRequest) (all []*v1.VerifyMailbox) {
	for _, t := range s.UserTables() {
		by, names := t.GetGrouping(), namesOn(s, t.GetStore(), report)
		if !usergroup.On(by) || len(names) == 0 {
			continue
		}
		var groups usergroup.Set
		var hashes []string
		for _, name := range names {
			groups, hashes = groups.With(usergroup.Of(by, name)), append(hashes, usergroup.Hash(by, name))
		}
		mailbox := &v1.VerifyMailbox{Store: t.GetStore(), Groups: groups.Bytes()}
		if !slices.ContainsFunc(names, func(name string) bool { return !usergroup.MaySeparate(by, name) }) {
			mailbox.Accounts = usergroup.TestsOf(hashes).Hashes()
		}
		all = append(all, mailbox)
	}
	return all
}

// namesOn returns the names that a report's accounts may have on a store. Dovecot may know an account by its
// address or by its login, and usually writes it in lower case.
func namesOn(s *fsm.State, store string, report *v1.ReportVerifierRequest) (names []string) {
	for _, r := range report.GetRound().GetResults() {
		n := s.Node(r.GetNode())
		if !plan.Reads(r.GetService()) || !node.HasUsers(n, r.GetService()) || node.Users(n).GetStore() != store {
			continue
		}
		for _, name := range []string{r.GetUser(), report.GetLogins()[r.GetUser()]} {
			if name != "" {
				names = append(names, name, strings.ToLower(name))
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Tests returns what the verifiers need of each store. No visit begins during planned work, which would be
// blamed for an older fault that the visit finds.
func Tests(s *fsm.State, now time.Time) map[string]users.Tests {
	hasWork := s.Maintenance().GetState() == maintenance.Running || s.RolloutOrder().GetCanary() != nil
	all := map[string]users.Tests{}
	for _, t := range s.UserTables() {
		tests := testsOf(s.Verifiers(), t, now)
		tests.MayMove = tests.MayMove && !hasWork
		all[t.GetStore()] = tests
	}
	return all
}

func testsOf(verifiers []*v1.Verifier, t *v1.UserTable, now time.Time) users.Tests {
	tests := users.Tests{Tested: map[string]time.Time{}, Failing: map[string]bool{}}
	var reported time.Time
	allAreDone := true
	for _, v := range verifiers {
		m := slice.Find(v.GetMailboxes(), (*v1.VerifyMailbox).GetStore, t.GetStore())
		accounts := usergroup.TestsOf(slices.Concat(tests.Accounts.Hashes(), m.GetAccounts()))
		if len(m.GetAccounts()) == 0 || len(accounts.Hashes()) > usergroup.MostTests {
			continue
		}
		tests.Accounts = accounts
		for _, o := range m.GetVisited() {
			tests.Tested[o.GetNode()] = moment.Later(tests.Tested[o.GetNode()], o.GetRoundTime().AsTime())
			tests.Failing[o.GetNode()] = tests.Failing[o.GetNode()] || o.GetFailures() > 0
		}
		if Broken(v, now) == nil {
			allAreDone = allAreDone && isDone(v, m, t)
			reported = moment.Later(reported, v.GetReportTime().AsTime())
		}
	}
	tests.MayMove = allAreDone && now.Sub(reported) < pauseBegins
	return tests
}

// isDone reports whether a verifier has tested the present owner of its mailbox. A first failure needs a further round.
func isDone(v *v1.Verifier, m *v1.VerifyMailbox, t *v1.UserTable) bool {
	moved := moment.Later(m.GetChangeTime().AsTime(), t.GetTests().GetVisitTime().AsTime())
	failures := slice.Find(m.GetVisited(), (*v1.VerifyOwner).GetNode, m.GetOwnerNode()).GetFailures()
	return v.GetRoundTime().AsTime().After(moved) && (failures == 0 || failures >= evidence.FailuresInARow)
}
