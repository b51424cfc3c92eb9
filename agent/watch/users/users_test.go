package users

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// host has a server without processes.
type host struct {
	*Keeper
	stop func()

	sync.Mutex
	set           *v1.AssignmentSet
	owned         usergroup.Set
	guard         *v1.UserGuard
	review        usergroup.Review
	last          *v1.UserReport
	needed        bool
	closed        error
	disconnected  []string
	admitted      []string
	stuck, ending usergroup.Set
	noFirewall    error
	unknown       error
	fences        int
	hangs         bool
	// routing is how long Route takes.
	routing time.Duration

	unprobed, mute, checkFails bool
}

func (h *host) with(do func()) { h.Lock(); defer h.Unlock(); do() }

func (h *host) reads(flag *bool) func() bool {
	return func() bool { h.Lock(); defer h.Unlock(); return *flag }
}

func (h *host) Answers(_ context.Context, address string) bool {
	return address == "a" && !h.reads(&h.mute)()
}

func (h *host) Route(ctx context.Context, _ usergroup.Routes) error {
	var hangs bool
	var takes time.Duration
	if h.with(func() { hangs, takes = h.hangs, h.routing }); hangs {
		<-ctx.Done()
	}
	time.Sleep(takes)
	return nil
}

func (h *host) Own(_ context.Context, _ v1.Grouping, _ usergroup.Tests, groups usergroup.Set) error {
	h.with(func() { h.owned = groups })
	return nil
}

func (h *host) Release(_ context.Context, _ v1.Grouping, end usergroup.Set) (open usergroup.Set, _ error) {
	h.with(func() { open, h.ending = h.stuck, end })
	return open, nil
}

func (*host) Trust(context.Context, []string, bool) error { return nil }

func (h *host) Guard(context.Context, []string) (guard *v1.UserGuard) {
	h.with(func() { guard = h.guard })
	return guard
}

func (h *host) Review(context.Context) (review usergroup.Review) {
	h.with(func() { review = h.review })
	return review
}

func (h *host) Disconnect(address string) error {
	h.with(func() { h.disconnected = append(h.disconnected, address) })
	return nil
}

func start(t *testing.T, dir, boot string) *host {
	h := &host{guard: &v1.UserGuard{Proven: true}}
	h.Keeper = New(Config{
		Node: "a", Store: "nfs", Address: "a", RunDir: dir, DataDir: dir, BootID: boot, Server: h, Logger: slog.New(slog.DiscardHandler),
		Acts: func() bool { return true }, Unprobed: h.reads(&h.unprobed), CheckFails: h.reads(&h.checkFails),
		Set: func() *v1.AssignmentSet { h.Lock(); defer h.Unlock(); return h.set },
		Report: func(r *v1.UserReport, closed error, needed bool) {
			h.with(func() { h.last, h.closed, h.needed = r, closed, needed })
		},
		Admit: func(_ context.Context, peers Peers, _ bool) (err error) {
			h.with(func() { h.admitted, h.unknown, err = peers.Addresses, peers.Unknown, h.noFirewall })
			return err
		},
		Fence: func(ctx context.Context, _ string) error {
			h.with(func() { h.fences++ })
			<-ctx.Done()
			return ctx.Err()
		},
	})
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { h.Run(ctx) })
	h.stop = func() { cancel(); running.Wait() }
	t.Cleanup(h.stop)
	return h
}

// table gives the host its first groups, and host b the others.
func (h *host) table(version uint64, groups int) *v1.UserTable {
	own := usergroup.All().First(groups)
	return &v1.UserTable{Store: "nfs", Epoch: 1, Version: version, Grouping: v1.Grouping_GROUPING_BY_NAME, Hosts: []*v1.UserHost{
		{Node: "a", Ticket: h.state.Ticket, Address: "a", Routed: own.Bytes(), Owned: own.Bytes(), Guarded: true},
		{Node: "b", Ticket: "b", Address: "b", Routed: usergroup.All().Without(own).Bytes(), Guarded: true},
	}}
}

// after passes a table on, waits, and runs a check.
func (h *host) after(t *v1.UserTable, check func()) {
	h.Hear(&v1.HeartbeatAck{UserTable: t, HasLeader: true})
	time.Sleep(2 * orderLasts)
	h.with(check)
}

func TestOnlyANewerTableOfThisBootCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		h := start(t, dir, "first")
		want := func(when string, table *v1.UserTable, groups int, closed error) {
			h.after(table, func() {
				if h.owned.Len() != groups || !errors.Is(h.closed, closed) {
					t.Errorf("%s: it owns %d groups, and is closed for %v", when, h.owned.Len(), h.closed)
				}
			})
		}
		want("first table", h.table(5, 10), 10, nil)
		h.stop()
		h = start(t, dir, "first")
		want("older table after a restart", h.table(4, 20), 10, nil)
		restored := h.table(1, usergroup.Count)
		restored.Epoch, restored.Hosts[0].Silent = 2, true
		want("restored table without its report", restored, 10, nil)
		beforeBoot := h.table(6, 10)
		h.stop()
		h = start(t, dir, "second")
		want("table from before the boot", beforeBoot, 0, ErrNotYet)
		want("confirmed", h.table(7, 10), 10, nil)
	})
}

func TestAnAdoptedHostFollowsTheLowerEpochAndDoesNotGoBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := start(t, t.TempDir(), "boot")
		ahead, adopted := &v1.AssignmentSet{Epoch: 7}, &v1.AssignmentSet{Epoch: 3, Supersedes: &v1.SetVersion{Epoch: 7}}
		for i, step := range []struct {
			set            *v1.AssignmentSet
			epoch, version uint64
			follows        bool
		}{
			{ahead, 7, 5, true},
			{ahead, 3, 9, false},
			{adopted, 2, 9, false},
			{adopted, 3, 2, true},
			{adopted, 3, 1, false},
			{adopted, 7, 6, false},
			{adopted, 8, 1, true},
			{adopted, 3, 9, false},
		} {
			h.with(func() { h.set = step.set })
			table := h.table(step.version, i+1)
			table.Epoch = step.epoch
			h.after(table, func() {
				if follows := h.owned.Len() == i+1; follows != step.follows {
					t.Errorf("%+v: it follows: %t", step, follows)
				}
			})
		}
	})
}

func TestABootedHostOpensWithTheTableThatCameDuringItsFirstWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := start(t, t.TempDir(), "boot")
		h.Welcome(&v1.Welcome{UserGroupings: map[string]v1.Grouping{"nfs": v1.Grouping_GROUPING_BY_NAME}})
		h.after(nil, func() { h.routing = 2 * time.Second })
		h.Hear(&v1.HeartbeatAck{UserTable: h.table(1, 0), HasLeader: true})
		var opened uint64
		for version := uint64(2); opened == 0 && version < 100; version++ { // a busy cluster must not keep it closed
			time.Sleep(300 * time.Millisecond)
			h.Hear(&v1.HeartbeatAck{UserTable: h.table(version, 0), HasLeader: true})
			h.with(func() {
				if h.closed == nil {
					opened = h.last.GetVersion()
				}
			})
		}
		if opened <= 1 {
			t.Errorf("it opened with version %d", opened)
		}
	})
}

func TestANewHostIsClosedOnceItHearsThatTheGroupsAreOn(t *testing.T) {
	welcome := func(store string, by v1.Grouping) func(*host) {
		return func(h *host) { h.Welcome(&v1.Welcome{UserGroupings: map[string]v1.Grouping{store: by}}) }
	}
	for name, c := range map[string]struct {
		hear   func(*host)
		closed error
	}{
		"on":            {welcome("nfs", v1.Grouping_GROUPING_BY_NAME), ErrNotYet},
		"off":           {welcome("nfs", v1.Grouping_GROUPING_OFF), nil},
		"another store": {welcome("other", v1.Grouping_GROUPING_BY_NAME), nil},
		"a recovery": {func(h *host) {
			table := h.table(1, 0)
			table.Recovering = true
			h.Hear(&v1.HeartbeatAck{UserTable: table})
		}, ErrNotYet},
	} {
		synctest.Test(t, func(t *testing.T) {
			h := start(t, t.TempDir(), "boot")
			want := func(when string, closed error) func() {
				return func() {
					if !errors.Is(h.closed, closed) {
						t.Errorf("%s, %s: it is closed for %v", name, when, h.closed)
					}
				}
			}
			c.hear(h)
			h.with(want("at once", c.closed))
			h.after(nil, want("later", c.closed))
			h.after(h.table(2, 10), want("with owners", nil))
		})
	}
}

func TestAServerIsNeededBeforeItOwnsItsNewGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := start(t, t.TempDir(), "boot")
		for i, incoming := range []int{0, 2, 0} {
			table := h.table(uint64(i+1), 0)
			table.Hosts[0].Incoming = usergroup.All().First(incoming).Bytes()
			h.after(table, func() {
				if h.needed != (incoming > 0) {
					t.Errorf("with %d incoming groups, needed is %t", incoming, h.needed)
				}
			})
		}
	})
}

func TestAServerThatRunsOnlyForItsUsersIsTested(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := start(t, t.TempDir(), "boot")
		for i, step := range []struct {
			unprobed, mute, checkFails, fails bool
			lasts                             time.Duration
		}{
			{mute: true, checkFails: true, lasts: time.Minute}, // its services report that
			{unprobed: true, lasts: time.Minute},
			{unprobed: true, mute: true, lasts: heardAnswersWithin - lookEvery},
			{unprobed: true, mute: true, lasts: 2 * ownEvery, fails: true},
			{unprobed: true, lasts: 2 * lookEvery},
			{unprobed: true, checkFails: true, lasts: 2 * lookEvery, fails: true},
			{unprobed: true, mute: true, lasts: time.Minute, fails: true},
			{mute: true, lasts: 2 * lookEvery},
		} {
			h.with(func() { h.unprobed, h.mute, h.checkFails = step.unprobed, step.mute, step.checkFails })
			time.Sleep(step.lasts)
			h.with(func() {
				if h.last.GetFails() != step.fails {
					t.Errorf("step %d: fails is %t", i, h.last.GetFails())
				}
			})
		}
	})
}

func TestClientsNeedAGuardThatWasProven(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := start(t, t.TempDir(), "boot")
		unknown := &v1.UserGuard{Unknown: "it hangs"}
		for i, step := range []struct {
			guard *v1.UserGuard
			open  bool
		}{{unknown, false}, {&v1.UserGuard{Proven: true}, true}, {unknown, true}, {&v1.UserGuard{Fault: "a line"}, false}, {unknown, false}} {
			h.with(func() { h.guard = step.guard })
			h.after(h.table(1, 10), func() {
				if (h.closed == nil) != step.open {
					t.Errorf("step %d: closed for %v", i, h.closed)
				}
			})
		}
	})
}

func TestALostPeerIsReportedFencedOnceAndDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := start(t, t.TempDir(), "boot")
		ordered, done := h.table(1, 10), h.table(2, 10)
		ordered.Fence, done.Hosts[1].Off, done.Hosts[1].Routed = &v1.Fence{Id: 1, Node: "b", Ticket: "b", Runner: "a"}, true, nil
		for range 2 { // no member repeats the order in time, so the command is ended
			h.after(ordered, func() {
				if h.fences != 1 || h.last.GetFenceId() != 1 || h.last.GetFenceError() == "" || !maps.Equal(h.last.GetReaches(), map[string]bool{"b": false}) || h.disconnected != nil {
					t.Errorf("%d fences, disconnected %v, report %v", h.fences, h.disconnected, h.last)
				}
			})
		}
		h.after(done, func() {
			if len(h.disconnected) != 1 {
				t.Errorf("disconnected %v", h.disconnected)
			}
		})
	})
}

func TestAServerIsNeededUntilItsNewRoutesAreInForce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := start(t, t.TempDir(), "first")
		routed := h.table(1, 8)
		routed.Hosts[0].Owned = nil
		h.after(routed, func() { h.hangs = true })
		h.after(h.table(2, 0), func() {
			if !h.needed {
				t.Error("it may stop while sessions are still routed to it")
			}
		})
	})
}

func TestWithTheGroupsOffABootedHostWaitsUnlessItsGuardIsGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		h := start(t, dir, "first")
		off := h.table(1, usergroup.Count)
		off.Grouping = v1.Grouping_GROUPING_OFF
		h.after(off, func() {})
		h.stop()
		h = start(t, dir, "second")
		for guard, closed := range map[*v1.UserGuard]error{{Unknown: "it is stopped"}: ErrNotYet, {Fault: "a line is missing"}: nil} {
			h.with(func() { h.guard = guard })
			h.after(nil, func() {
				if !errors.Is(h.closed, closed) {
					t.Errorf("with %v, it is closed for %v", guard, h.closed)
				}
			})
		}
	})
}
