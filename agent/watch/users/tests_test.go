package users

import (
	"path/filepath"
	"testing"
	"testing/synctest"

	"roster/agent/host/jsonfile"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// account has the home 3.
const account = "03000000000000000000000000000000"

var testGroup = usergroup.Set{}.With(usergroup.Test)

// withAccount is like table, with the account in the test group.
func (h *host) withAccount(version uint64, groups int, ownsTests bool) *v1.UserTable {
	t := h.table(version, groups)
	t.Tests = &v1.TestGroup{Accounts: []string{account}}
	if own := t.GetHosts()[0]; ownsTests {
		own.Owned = usergroup.From(own.GetOwned()).Or(testGroup).Bytes()
		own.Routed = own.GetOwned()
	}
	return t
}

func TestAHostThatMissedTheTableWithTheNewNameStillHasTheAccountOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := start(t, t.TempDir(), "boot")
		h.after(h.table(1, 10), func() { h.stuck = testGroup })
		h.after(h.withAccount(3, 10, false), func() {
			if !usergroup.From(h.last.GetOpen()).Has(usergroup.Test) {
				t.Error("it reports the test group as closed")
			}
		})
	})
}

func TestAVisitEndsNoProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := start(t, t.TempDir(), "boot")
		h.after(h.withAccount(1, 10, true), func() { h.stuck = testGroup })
		for i, visiting := range []bool{true, false} {
			table := h.withAccount(uint64(i+2), 10, false)
			table.Tests.Visiting = visiting
			h.after(table, func() {
				if h.ending.Empty() != visiting {
					t.Errorf("visiting is %t, and it ends %x", visiting, h.ending)
				}
			})
		}
	})
}

func TestMembersThatDoNotKnowTheTestGroupGetReportsWithoutIt(t *testing.T) {
	for _, c := range []struct {
		groups              int
		ownsTests, ownsHome bool
	}{{10, false, false}, {0, true, false}, {10, true, true}} {
		synctest.Test(t, func(t *testing.T) {
			h := start(t, t.TempDir(), "boot")
			h.after(h.withAccount(1, c.groups, c.ownsTests), func() {})
			restored := h.table(1, 0)
			restored.Epoch, restored.Recovering = 2, true
			h.after(restored, func() {
				owned, open := usergroup.From(h.last.GetOwned()), usergroup.From(h.last.GetOpen())
				if owned.Has(3) != c.ownsHome || !open.Has(3) || owned.Or(open).Has(usergroup.Test) {
					t.Errorf("%+v: it owns %x, and has %x open", c, owned, open)
				}
			})
		})
	}
}

func TestTheAgentOfTheLastReleaseDoesNotFollowAStoredTestGroup(t *testing.T) {
	cfg := Config{RunDir: t.TempDir(), DataDir: t.TempDir(), BootID: "boot"}
	stored := load(cfg)
	stored.Table = &v1.UserTable{Tests: &v1.TestGroup{Accounts: []string{account}}}
	var old struct{ BootID string }
	if err := stored.save(cfg); err != nil {
		t.Fatal(err)
	}
	if err := jsonfile.Read(filepath.Join(cfg.RunDir, stateFile), &old); err != nil || old.BootID == cfg.BootID {
		t.Errorf("it would take the state for that of this boot: %v", err)
	}
	if load(cfg).Ticket != stored.Ticket {
		t.Error("this agent drops the state too")
	}
}
