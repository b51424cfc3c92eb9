package users

import (
	"testing"
	"testing/synctest"

	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

func TestAHostGivesUpOnlyGroupsThatNoProcessCanHave(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*host)
		givesUp bool
	}{
		"all processes end": {func(*host) {}, true},
		"a process stays":   {func(h *host) { h.stuck = usergroup.All().First(1) }, false},
		"no guard":          {func(h *host) { h.guard = &v1.UserGuard{Fault: "a line is missing"} }, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			h := start(t, dir, "first")
			h.with(func() { c.change(h) })
			h.after(h.table(1, 128), func() {})
			h.stop()
			h.Leave(t.Context())
			if h.last.GetGaveUp() != c.givesUp || c.givesUp && !h.owned.Empty() {
				t.Errorf("%s: it reports %v", name, h.last)
			}
			if next := start(t, dir, "first"); c.givesUp && next.state.Ticket == h.state.Ticket {
				t.Errorf("%s: the next process of this boot would follow the old table", name)
			}
		})
	}
}
