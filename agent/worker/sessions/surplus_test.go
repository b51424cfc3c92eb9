package sessions

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"testing"
	"time"

	"roster/agent/mailserver"
	"roster/agent/mailserver/dovecot"
	"roster/integration/rig/await"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
)

func TestASurplusHasOnlyWholeUsersWhoAreQuietAndWereThereBefore(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	t.Parallel()
	for name, shared := range map[string]bool{"a login process each": false, "one login process": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			endsOnlyAQuietPair(t, startDovecot(t, loopback.Dir(t), shared))
		})
	}
}

func endsOnlyAQuietPair(t *testing.T, ports []int) {
	idle := func(user string) *client { return connect(t, ports[1], true, user, "c IDLE") }
	pair := []*client{idle("dora"), idle("dora")}
	stay := []*client{
		idle("emil"), idle("emil"), idle("emil"), // more than the limit
		idle("finn"), connect(t, ports[1], true, "finn", "c APPEND INBOX {1000000}"),
	}
	s := &Surplus{Server: dovecot.Sessions, Idle: time.Second}
	awaitQuiet := func(sessions int) {
		await.True(t, bound, "all sessions are listed and quiet", func() bool {
			must(t, s.Look(t.Context(), endpointsAt(ports...)))
			all := slices.Collect(maps.Values(s.family.processes))
			return len(all) == sessions && !slices.ContainsFunc(all, func(p *process) bool { return !s.silent(p.activity) })
		})
	}
	awaitQuiet(len(pair) + len(stay))
	_, _, err := s.Count(t.Context(), endpointsAt(ports...))
	must(t, err)
	for i := range 6 {
		stay = append(stay, idle(fmt.Sprint("newer", i)))
	}

	awaitQuiet(len(pair) + len(stay))
	fmt.Fprint(stay[4], "a line\r\n") // the upload then stands still
	await.True(t, bound, "the upload has waited", func() bool {
		must(t, s.Look(t.Context(), endpointsAt(ports...)))
		return slices.ContainsFunc(slices.Collect(maps.Values(s.sessions)), func(one session) bool { return one.waits() && !one.Tied && one.Silent > s.Idle })
	})
	began, ended := time.Now(), 0
	await.Within(t, bound, 300*time.Millisecond, "the pair has ended, and all others have been quiet", func() error {
		now, err := s.End(t.Context(), 1, 2)
		must(t, err)
		if ended += now; !pair[0].ended.Load() || !pair[1].ended.Load() || time.Since(began) < 3*s.Idle {
			return errors.New("not yet")
		}
		return nil
	})
	if ended != 2 || !pair[0].goodbye.Load() || !pair[1].goodbye.Load() {
		t.Errorf("it counts %d ended sessions, and both must have had a goodbye", ended)
	}
	if _, logins, err := s.Count(t.Context(), endpointsAt(ports...)); err != nil || logins.Arrived != 6 || logins.Slow != 0 {
		t.Errorf("clients in IDLE are not slow: %+v, %v", logins, err)
	}
	for i, c := range stay {
		if c.ended.Load() {
			t.Errorf("session %d has ended", i)
		}
	}
}

func TestNewSessionsThatWaitForTheServerAreSlowAndHaveNotStayed(t *testing.T) {
	require.Real(t)
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	open := func() (client, server net.Conn) {
		client, err := net.Dial("tcp", l.Addr().String())
		must(t, err)
		server, err = l.Accept()
		must(t, err)
		t.Cleanup(func() { client.Close(); server.Close() })
		return client, server
	}
	s := &Surplus{Idle: time.Hour}
	count := func() mailserver.Logins {
		_, logins, err := s.Count(t.Context(), endpointsAt(l.Addr().(*net.TCPAddr).Port))
		must(t, err)
		return logins
	}
	open() // it is older than the first look
	count()
	served, server := open()
	pass(t, server, served)
	open() // it gets no greeting
	waits, server := open()
	pass(t, server, waits)
	time.Sleep(30 * time.Millisecond) // for another tick of the kernel's clock
	pass(t, waits, server)
	await.True(t, bound, "two logins are slow", func() bool { return count().Slow >= 2 })
	if got := count(); got.Stayed > 0 {
		t.Errorf("too early: %+v", got)
	}
	for inode, l := range s.newer {
		l.seen = l.seen.Add(-mailserver.StaysFor)
		s.newer[inode] = l
	}
	if got := count(); got != (mailserver.Logins{Arrived: 3, Slow: 2, Stayed: 1}) {
		t.Errorf("%+v", got)
	}
}
