package virtual

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/pause"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const (
	unguarded fault = "guard is missing"
	// slowFence is how long a cloud needs to stop a host.
	slowFence = 150 * time.Second
	// bootsAfter is how long a fenced host stays off.
	bootsAfter = 20 * time.Second
	// replacementIsHeard is how long the power switch of a node still belongs to its old machine. An
	// agent follows an order for that long without a member.
	replacementIsHeard = 10 * time.Second
)

func fenceFault(how string) fault { return fault("its fence: " + how) }

var fenceFaults = []fault{fenceFault("exit"), fenceFault("hang"), fenceFault("late"), fenceFault("killed"), fenceFault("slow")}

const byDomain = v1.Grouping_GROUPING_BY_DOMAIN

// observeUsers lets each user log in through each host that takes clients.
func (w *world) observeUsers(look *judge.Observation) {
	if w.story.Cluster.Users == "" {
		return
	}
	for _, store := range w.story.Stores() {
		hosts := slice.Filter(w.hosts, func(h *host) bool { return h.Store == store })
		doors := slice.Filter(hosts, func(h *host) bool { return w.inPool(h, "imap") && h.daemon("imap").accepts() })
		hasDomains := slices.ContainsFunc(hosts, func(h *host) bool { return h.daemon("imap").grouping == byDomain })
		for _, name := range w.mailUsers() {
			u := judge.User{Name: name, Store: store, NoHost: len(doors) == 0, Stops: map[string]judge.Stop{}}
			u.IsVerifier = w.isVerifier(name)
			u.WithVerifier = u.IsVerifier || hasDomains && usergroup.Of(byDomain, name) == usergroup.Of(byDomain, verifierUser)
			for _, h := range doors {
				login, route := h.daemon("imap").login(name)
				if login > u.Login {
					u.Login, u.Route = login, route
				}
				if login != judge.LoginWorks {
					u.Stops[h.ID] = judge.Stop{Node: route[len(route)-1], Waits: login == judge.LoginWaits}
				}
			}
			for _, h := range hosts {
				if how, opens := h.daemon("imap").opens(name); opens {
					u.Open = append(u.Open, how)
				} else if p := h.daemon("imap").processes[name]; p != nil {
					u.Open, u.Kicked = append(u.Open, p.Opening), u.Kicked || p.kicked
				}
				if h.old.disk < h.disks && slices.Contains(h.old.users, name) {
					u.Open = append(u.Open, judge.Opening{Node: "old " + h.ID, Alone: true})
				}
			}
			look.Users = append(look.Users, u)
		}
	}
}

// oldMachine keeps its users open until a fence or the operator says that it is off. Roster cannot
// tell it from one that has only lost its network.
type oldMachine struct {
	disk     int
	users    []string
	replaced time.Time
}

// giveUp notes the users of a host that a new machine is about to replace.
func (h *host) giveUp() {
	if h.w.story.Cluster.Users != "" {
		h.old = oldMachine{disk: h.disks, users: slice.Filter(h.w.mailUsers(), func(name string) bool {
			how, opens := h.daemon("imap").opens(name)
			return opens && how.Alone
		})}
	}
}

// mustOwnNoUsers notes a host that Roster calls empty while its Dovecot has groups.
func (h *host) mustOwnNoUsers() {
	for _, d := range h.daemons {
		if usergroup.On(d.files.by) && !d.files.owned.Empty() {
			h.w.log.breaks("users/host-called-empty", "%s still owns %d groups", h.ID, d.files.owned.Len())
		}
	}
}

var errFence = errors.New("the power switch does not answer")

// FenceKeys sets the keys only in stories that are long enough for them.
func (r dovecot) FenceKeys() (func(context.Context, string) error, time.Duration) {
	if s := r.d.h.w.story; s.Has(story.BreakFence) || s.Has(story.SlowFence) {
		return r.testFence, 2 * slowFence
	}
	return nil, 0
}

func (r dovecot) testFence(_ context.Context, node string) error {
	return r.do(func(*mailDaemon) error {
		if r.d.h.w.host(node).has(fenceFault("exit")) {
			return errFence
		}
		return nil
	})
}

// Fence powers a host off. With the fault `late`, the host has booted again before the command ends.
func (r dovecot) Fence(ctx context.Context, node string) error {
	w, h := r.d.h.w, r.d.h.w.host(node)
	var exits, hangs, late, killed, hitsOld bool
	takes := 2 * time.Second
	if err := r.do(func(*mailDaemon) error {
		exits, hangs, late = h.has(fenceFault("exit")), h.has(fenceFault("hang")), h.has(fenceFault("late"))
		killed = h.has(fenceFault("killed"))
		if h.has(fenceFault("slow")) {
			takes = slowFence
		}
		h.fencedBy, hitsOld = append(h.fencedBy, r.d.h), h.old.disk == h.disks || time.Since(h.old.replaced) < replacementIsHeard
		return nil
	}); err != nil {
		return err
	}
	over := func() { h.fencedBy = slices.DeleteFunc(h.fencedBy, func(by *host) bool { return by == r.d.h }) }
	defer w.locked(over)
	w.log.say("host", "%s runs the fence of %s", r.d.h.ID, node)
	if hangs {
		<-ctx.Done()
	}
	if !pause.For(ctx, takes) || exits {
		return errFence
	}
	if hitsOld {
		w.locked(func() { h.old.users = nil })
	}
	off := make(chan struct{})
	w.running.Go(func() { w.cutPower(h, func() { close(off); pause.For(w.ctx, bootsAfter) }) })
	select {
	case <-off:
	case <-ctx.Done():
		return errFence
	}
	if killed {
		return errNoResult
	}
	if late {
		var life context.Context
		w.locked(func() { over(); life = r.d.h.life })
		pause.For(life, 2*bootsAfter)
	}
	return nil
}

// cutPower keeps a host off while do runs.
func (w *world) cutPower(h *host, do func()) {
	w.powerOff(h, func() { h.disturb(0); do(); h.disturb(0) })
}

// failFence also freezes the hosts, so that they need the fence.
func (w *world) failFence(s story.Step) {
	w.during(func() { w.fault(s, frozen) }, func(n int) { w.addFault(s.Targets, fenceFault(s.How()), n) })
}

// confirmOff powers a host off, and states that. With `wrongly`, the host only loses the members.
func (w *world) confirmOff(s story.Step, h *host) {
	defer w.log.inEffect(s.Verb)()
	state := func() {
		time.Sleep(2 * story.DownAfter)
		w.stateOff(h.ID)
		time.Sleep(s.For())
	}
	if s.How() == "wrongly" {
		w.during(state, func(n int) { h.disturb(0); h.faults[cutOff(story.Both)] += n })
	} else {
		w.cutPower(h, state)
	}
}

func (w *world) stateOff(node string) {
	w.locked(func() { w.host(node).old.users = nil })
	give(w, patience, v1.NewUserGroupServiceClient(w.api).ConfirmFenced, &v1.ConfirmFencedRequest{RequestId: w.api.RequestID(), Id: node})
}

// followUsers states that a host is off, if status asks for that and the machine is gone.
func (w *world) followUsers(said []*v1.Reason) {
	for _, r := range said {
		if w.followUsers(r.GetDetails()); !slices.Contains([]string{reasons.UserHostLost, reasons.UserHostSilent, reasons.OldUserHost, reasons.OwnersUnknown}, r.GetCode()) {
			continue
		}
		for id := range strings.SplitSeq(r.GetArgs()["node"]+r.GetArgs()["nodes"], ",") {
			var gone bool
			if w.locked(func() {
				gone = id != "" && w.host(id).disks > 0 && (!w.host(id).joined || w.host(id).daemon("imap").files.by != 0 || r.GetCode() == reasons.OwnersUnknown || r.GetCode() == reasons.OldUserHost)
			}); gone {
				w.stateOff(id)
			}
		}
	}
}

// dovecot returns what the judge must know about the users of a host.
func (h *host) dovecot() (is judge.Dovecot) {
	if h.w.story.Cluster.Users == "" {
		return is
	}
	d := h.daemon("imap")
	return judge.Dovecot{
		Grouped: usergroup.On(d.grouping), Answers: d.greetsPeers(), Unguarded: d.unfit() && (d.accepts() || h.has(unguarded) && d.greetsPeers()) && h.agent != nil && !h.observes,
		HasFence: h.w.story.Cluster.Users == "fence" && !h.has(fenceFaults...),
		Fenced:   slices.ContainsFunc(h.fencedBy, func(by *host) bool { return !by.has(frozen) }),
	}
}
