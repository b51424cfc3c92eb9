package groups

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/host/procfs"
	"roster/internal/diagnosis"
	"roster/internal/users/usergroup"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

var errDoubtful = diagnosis.Errorf("may have a mailbox open, but may belong to another Dovecot; fix: end it")

// release is what Own and Release keep between calls.
type release struct {
	// finishWithin is the time until SIGTERM, except for sessions. goodbyeWithin is that from there to SIGKILL.
	finishWithin, goodbyeWithin time.Duration
	by                          v1.Grouping
	tests                       usergroup.Tests
	owned                       usergroup.Set
	// cut is when Dovecot last lost groups, in clock ticks since boot. It is 0 if that is unknown.
	cut     uint64
	tracked map[procfs.ID]*tracked
	// looked is when tracked was last updated.
	looked time.Time
	flush  flush
}

// tracked is what earlier calls found out about a process.
type tracked struct {
	process
	users []string
	// cleared is true if it cannot have an unknown user from before the cut.
	cleared bool
	// wanted is when it was first asked to end, and terminated is when it got SIGTERM.
	wanted, terminated time.Time
	killed             bool
}

func (r *release) cutNow() {
	r.cut = procfs.Now()
	for _, t := range r.tracked {
		t.cleared = false
		if t.terminated.IsZero() {
			t.users = nil // the process may serve another user by now
		}
		if time.Since(r.looked) > r.goodbyeWithin {
			t.wanted = time.Time{} // that was for an earlier move
		}
	}
}

// Release asks the processes of the groups in end to finish. It returns the groups that have a
// process or unwritten pages. After an error, these may be all groups.
func (s *Server) Release(ctx context.Context, by v1.Grouping, end usergroup.Set) (usergroup.Set, error) {
	in, err := s.find(ctx)
	switch {
	case err != nil:
		return s.release.tests.All(), fmt.Errorf("find the processes of Dovecot: %w", err)
	case s.cfg.ReadOnly:
		return s.release.tests.All(), errReadOnly
	case !in.running() && os.Geteuid() != 0:
		return s.release.tests.All(), errHidden
	case s.release.cut == 0:
		s.release.cutNow()
	}
	var open usergroup.Set
	// A session is in no list while it enters or leaves hibernation, so that needs a second look.
	for look, looks := 0, 1; look < looks; look++ {
		pause.For(ctx, time.Duration(look)*time.Second/4)
		s.track(ctx, in)
		for _, t := range s.release.tracked {
			open = open.Or(t.groups(by, s.release.tests))
			err = cmp.Or(err, s.end(in, t, by, end))
			if t.kind == hibernator {
				looks = 2
			}
		}
	}
	unwritten, flushErr := s.unwritten()
	return open.Or(unwritten), cmp.Or(err, flushErr)
}

// track updates the processes and their users.
func (s *Server) track(ctx context.Context, in instance) {
	r := &s.release
	found, anvilStart := in.processes()
	var users map[int][]string
	if len(found) > 0 && in.running() {
		users, _ = s.who(ctx, in) // without the list, the users are unknown
	}
	was, services := r.tracked, sync.OnceValue(serviceSockets)
	r.tracked, r.looked = make(map[procfs.ID]*tracked), time.Now()
	for _, p := range found {
		t := cmp.Or(was[p.ID], &tracked{})
		t.process, r.tracked[p.ID] = p, t
		t.cleared = t.cleared || p.Start > r.cut
		// A new anvil does not know older processes.
		listed := users != nil && p.Start >= anvilStart && (p.kind != delivery || s.listsDeliveries.Load())
		t.update(users[p.PID], listed, services)
	}
	for id, t := range was {
		if r.tracked[id] == nil && id.Alive() { // a process that exits shows neither its files nor its arguments
			r.tracked[id] = t
		}
	}
}

// update takes the users that Dovecot lists for a process. listed says whether Dovecot
// would list a delivery or a hibernated session of this process.
func (t *tracked) update(users []string, listed bool, services func() map[string]bool) {
	if !t.terminated.IsZero() || t.orphan || t.kind == tool {
		return // it counts until it is gone
	}
	if len(users) > 0 {
		t.users, t.cleared = users, true
		return
	}
	client, mailbox := t.activity(services())
	if listed && (t.kind == delivery || t.kind == hibernator) && t.Sleeps() {
		client = false // it waits for a command, or passes mail to another node
	}
	if !client && !mailbox {
		t.users, t.cleared = nil, true
	}
}

func (t *tracked) groups(by v1.Grouping, tests usergroup.Tests) (groups usergroup.Set) {
	if !t.cleared && len(t.users) == 0 {
		return tests.All()
	}
	for _, user := range t.users {
		groups = groups.With(tests.Of(by, user))
	}
	return groups
}

// end takes the next step to end a process, if it has a group in end.
func (s *Server) end(in instance, t *tracked, by v1.Grouping, end usergroup.Set) error {
	r := &s.release
	groups := t.groups(by, r.tests)
	if groups.And(end).Empty() {
		t.wanted = time.Time{}
		return nil
	}
	t.wanted = cmp.Or(t.wanted, time.Now())
	late := time.Since(t.wanted) >= r.finishWithin
	switch {
	case t.doubtful && late:
		return fmt.Errorf("process %d (%s) %w", t.PID, t.Name(), errDoubtful)
	case !t.terminated.IsZero():
		if !t.killed && time.Since(t.terminated) >= r.goodbyeWithin {
			return s.kill(t, groups)
		}
	case late || t.kind == session && (t.orphan || len(t.users) > 0):
		return s.terminate(t, groups)
	case t.kind == hibernator && in.series != series23:
		kick(in, slices.DeleteFunc(slices.Clone(t.users), func(user string) bool { return !end.Has(r.tests.Of(by, user)) }))
	}
	return nil
}

func (s *Server) terminate(t *tracked, groups usergroup.Set) error {
	t.terminated = time.Now()
	if !t.Catches(unix.SIGTERM) && t.Alive() {
		return s.kill(t, groups) // SIGTERM would leave unwritten pages too
	}
	return cmp.Or(t.signal(unix.SIGTERM), t.signal(unix.SIGCONT))
}

func (p process) signal(sig unix.Signal) error {
	if err := p.Signal(sig); err != nil && p.Alive() {
		return err
	}
	return nil
}

// kick does what `doveadm kick` of 2.4 does, for many users at once. The next look shows the result.
func kick(in instance, users []string) {
	if left := len(users); left > 0 {
		request := "VERSION\tanvil-client\t2\t0\n\nKICK-USER\t" + strings.Join(users, "\nKICK-USER\t") + "\n"
		_, _ = ask(in.base+"/anvil", request, askWithin, func(string) bool { left--; return left == 0 })
	}
}
