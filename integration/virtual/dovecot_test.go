package virtual

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/internal/users/usergroup"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// mailUsers returns the users of each store.
func (w *world) mailUsers() []string {
	if w.story.Cluster.Outside {
		return append(slices.Clone(usualUsers), verifiersNeighbour)
	}
	return usualUsers
}

var usualUsers = func() (all []string) {
	for i := range 48 {
		all = append(all, fmt.Sprintf("u%d@d%d.test", i, i/2))
	}
	return all
}()

// userFiles is what a Dovecot has read of the agent's files. A boot empties it.
type userFiles struct {
	routes usergroup.Routes
	by     v1.Grouping
	tests  usergroup.Tests
	owned  usergroup.Set
}

// mailProcess has the mailbox of a user open.
type mailProcess struct {
	judge.Opening
	ends time.Time
	// kicked is true once the agent has asked it to end.
	kicked bool
}

// dovecot is the driver of imap in a story with `users`.
type dovecot struct{ driver }

var _ usergroup.Server = dovecot{}

func (d *mailDaemon) isDovecot() bool { return d.service == "imap" && d.h.w.story.Cluster.Users != "" }

// rereadsWithin is how long Dovecot may use an old file.
const rereadsWithin = time.Second

// write changes a file. Dovecot reads it at some time before write returns, even if the agent ends.
func (r dovecot) write(ctx context.Context, change func(*userFiles)) error {
	var read time.Time
	err := r.do(func(d *mailDaemon) error {
		was, boot := d.written, d.h.boots
		if change(&d.written); d.written != was {
			d.readBy = time.Now().Add(rereadsWithin)
			time.AfterFunc(time.Duration(d.h.w.rng.Int64N(int64(rereadsWithin))), func() { d.reread(boot) })
		}
		read = d.readBy
		return nil
	})
	if wait := time.Until(read); wait > 0 && !pause.For(ctx, wait) {
		return ctx.Err()
	}
	return err
}

func (d *mailDaemon) reread(boot int) {
	d.h.w.locked(func() {
		if d.h.boots == boot && !d.h.down {
			if d.files = d.written; d.files.by != 0 {
				d.grouping = d.files.by
			} else if d.grouping == 0 && usergroup.On(d.files.routes.By) { // a new host gets routes before any groups
				d.grouping = d.files.routes.By
			}
			d.refresh(judge.Fails)
		}
	})
}

func (r dovecot) Route(ctx context.Context, routes usergroup.Routes) error {
	return r.write(ctx, func(f *userFiles) { f.routes = routes })
}

func (r dovecot) Own(ctx context.Context, by v1.Grouping, tests usergroup.Tests, groups usergroup.Set) error {
	return r.write(ctx, func(f *userFiles) { f.by, f.tests, f.owned = by, tests, groups })
}

// Release lets some processes take seconds, as deliveries do.
func (r dovecot) Release(_ context.Context, by v1.Grouping, end usergroup.Set) (open usergroup.Set, _ error) {
	err := r.do(func(d *mailDaemon) error {
		d.endProcesses()
		for user, p := range d.processes {
			group := d.written.tests.Of(by, user)
			if open = open.With(group); end.Has(group) && p.ends.IsZero() {
				p.ends = time.Now().Add([]time.Duration{0, 0, 0, 4 * time.Second}[d.h.w.rng.IntN(4)])
				p.kicked = true
			}
		}
		return nil
	})
	if err != nil {
		open = usergroup.All().With(usergroup.Test)
	}
	return open, err
}

// endProcesses drops the processes that have ended. None ends while its store hangs.
func (d *mailDaemon) endProcesses() {
	maps.DeleteFunc(d.processes, func(_ string, p *mailProcess) bool {
		return !p.ends.IsZero() && time.Now().After(p.ends) && !d.h.has(frozen, storeHung)
	})
}

func (dovecot) Trust(context.Context, []string, bool) error { return nil }

func (r dovecot) Guard(context.Context, []string) (guard *v1.UserGuard) {
	_ = r.do(func(d *mailDaemon) error { // an agent that is gone needs no answer
		d.barred = d.h.has(unguarded) || d.barred && !d.up
		if guard = (&v1.UserGuard{Proven: d.up, SeparatesTests: true}); d.h.has(unguarded) {
			guard = &v1.UserGuard{Fault: "a line is missing"}
		}
		return nil
	})
	return guard
}

const typo fault = "config has a typo"

// editConfig does not harm a running Dovecot, but a new one exits.
func (w *world) editConfig(s story.Step) {
	w.during(func() { w.lasts(s) }, func(n int) {
		w.addFault(s.Targets, typo, n)
		w.addFault(s.Targets, exits("imap"), n)
		if n < 0 {
			w.disturb(s.Targets, 0)
		}
	})
}

func (r dovecot) Review(context.Context) (review usergroup.Review) {
	_ = r.do(func(d *mailDaemon) error { // as above
		if d.up && d.h.has(typo) {
			review.Invalid.Cause = "a setting is unknown"
		}
		return nil
	})
	return review
}

func (r dovecot) Answers(ctx context.Context, address string) (answers bool) {
	_ = r.do(func(d *mailDaemon) error { answers = d.h.w.dovecotAt(address).greetsPeers(); return nil }) // as above
	return answers || pause.For(ctx, time.Second) && r.Answers(ctx, address)
}

func (dovecot) Disconnect(string) error { return nil }

func (w *world) dovecotAt(address string) *mailDaemon {
	return w.hosts[slices.IndexFunc(w.hosts, func(h *host) bool { return strings.HasPrefix(address, h.daemon("imap").ip()+":") })].daemon("imap")
}

// greetsPeers is like greets, for the ports that no drain closes.
func (d *mailDaemon) greetsPeers() bool { return d.up && !d.mute && !d.stalls() }

// unfit reports whether a Dovecot must get no clients, because it lacks its guard or its files.
func (d *mailDaemon) unfit() bool {
	if usergroup.On(d.grouping) {
		return d.h.has(unguarded) || d.files.by == 0
	}
	return d.grouping != d.files.by && !d.h.has(unguarded)
}

// opens reports whether the files let a user in, and on what terms.
func (d *mailDaemon) opens(user string) (judge.Opening, bool) {
	p := d.processes[user]
	return judge.Opening{Node: d.h.ID, Alone: usergroup.On(d.files.by) || p != nil && p.Alone}, d.running && d.files.owned.Has(d.files.tests.Of(d.files.by, user))
}

// startProcess opens a mailbox. A verifier soon logs out, and all other users stay.
func (d *mailDaemon) startProcess(user string, how judge.Opening) {
	d.processes[user] = &mailProcess{Opening: how}
	if d.h.w.isVerifier(user) {
		d.processes[user].ends = time.Now().Add(time.Second)
	}
}

// login follows the routes from a host, and opens the mailbox where they end.
func (d *mailDaemon) login(user string) (_ judge.Login, route []string) {
	for hop := range d.h.w.hosts {
		route = append(route, d.h.ID)
		routes := &d.files.routes
		group := routes.Tests.Of(routes.By, user)
		switch how, opens := d.opens(user); {
		case !d.greetsPeers(), hop > 0 && d.grouping == 0: // the ports for peers come with the guard
			return judge.LoginFails, route
		case d.grouping == 0 && !d.lacksStore(): // the agent writes the guard only after the first files
			d.startProcess(user, how)
			return judge.LoginWorks, route
		case routes.To[group] != "":
			d = d.h.w.dovecotAt(routes.To[group])
		case opens && !d.lacksStore():
			d.startProcess(user, how)
			return judge.LoginWorks, route
		case routes.Wait.Has(group):
			return judge.LoginWaits, route
		default:
			return judge.LoginFails, route
		}
	}
	return judge.LoginLoops, route
}
