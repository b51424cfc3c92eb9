package review

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/evidence"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// playVisits is like playWithUsers, for an account in the test group. "empty-a" takes all users from a.
func playVisits(history string) (*watched, *v1.UserTable) {
	w, accounts := playWithUsers(""), []string{usergroup.Hash(v1.Grouping_GROUPING_BY_NAME, "probe")}
	v := w.Verifiers[0]
	v.Interval, v.Mailboxes = durationpb.New(time.Minute), []*v1.VerifyMailbox{nil}
	table := &v1.UserTable{Store: "nfs", Grouping: v1.Grouping_GROUPING_BY_NAME, Tests: &v1.TestGroup{Accounts: accounts}}
	table.Hosts = []*v1.UserHost{{Node: "a", Owned: usergroup.Set{}.With(1).Bytes()}, {Node: "b", Owned: usergroup.Set{}.With(2).Bytes()}}
	for word := range strings.FieldsSeq(history) {
		w.now = w.now.Add(time.Minute / 4)
		verb, id, isMove := strings.Cut(word, "-")
		if !isMove {
			w.imapRound(word, w.now)
			evidence.NoteVisits(v)
			continue
		}
		for _, h := range table.GetHosts() {
			switch owned := usergroup.From(h.GetOwned()); {
			case verb == "owner" && h.GetNode() == id:
				h.Owned = owned.With(usergroup.Test).Bytes()
			case verb == "owner":
				h.Owned = owned.OfUsers().Bytes()
			case h.GetNode() == id:
				h.Owned = nil
			}
		}
		v.Mailboxes[0] = evidence.Locate(v.GetMailboxes()[0], nil, accounts, table, timestamppb.New(w.now))
	}
	return w, table
}

func TestAFailingOwnerIsNamedUntilItPassesOrHasNoUsers(t *testing.T) {
	for _, c := range []struct {
		history, named string
		mayMove        bool
	}{
		{"owner-a", "", false},
		{"owner-a pp", "", true},
		{"owner-a pp owner-b", "", false},
		{"owner-a ff", "", false},
		{"owner-a ff pp", "", true},
		{"owner-a ff ff", "a", true},
		{"owner-a ff ff owner-b pp", "a", true},
		{"owner-a ff ff owner-b ff ff", "b a", true},
		{"owner-a ff ff owner-b pp owner-a ee", "a", true},
		{"owner-a ff ff owner-b pp owner-a pp", "", true},
		{"owner-a ff ff owner-b pp empty-a", "", false},
		{"owner-a pf pf owner-b pp", "", true},
	} {
		w, table := playVisits(c.history)
		var named []string
		for _, i := range w.List() {
			if len(named) == 0 || named[len(named)-1] != i.Node {
				named = append(named, i.Node)
			}
		}
		if mayMove := testsOf(w.Verifiers, table, w.now).MayMove; strings.Join(named, " ") != c.named || mayMove != c.mayMove {
			t.Errorf("%s: status names %q, and mayMove is %t", c.history, named, mayMove)
		}
	}
}
