package sessions

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"roster/agent/host/procfs"
	"roster/agent/mailserver/dovecot"
	"roster/integration/rig/await"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
)

const hibernation = `
imap_hibernate_timeout = 1s
service imap {
  unix_listener imap-master {
    user = nobody
  }
}
service imap-hibernate {
  unix_listener imap-hibernate {
    mode = 0666
  }
}
`

// One login process has all connections, so nothing says which of them are those of the busy processes.
func TestHibernatedSessionsEndBesideBusyOnes(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	t.Parallel()
	const idle = 3 * time.Second
	for name, round := range map[string]func(*testing.T, *Surplus, []int){"in a drain": drainRound, "as a surplus": surplusRound} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := loopback.Dir(t)
			ports := startDovecot(t, dir, true, hibernation)
			open := func(user, last string) *client { return connect(t, ports[1], true, user, last) }
			// These are older than the hibernated sessions, and so are their processes.
			polls, uploads := open("dora", "c APPEND INBOX {4}"), open("emil", "c APPEND INBOX {1000000}")
			fmt.Fprint(polls, "text\r\n")
			// Users with three letters get keepalives, which show that the server has answered last.
			hibernated := []*client{open("ann", "c IDLE"), open("ann", "c IDLE"), open("ben", "c IDLE"), open("cem", "c IDLE")}
			s := &Surplus{Server: dovecot.Sessions, Idle: idle}
			await.True(t, bound, "only the busy sessions have a process", func() bool {
				must(t, s.Look(t.Context(), endpointsAt(ports...)))
				return len(s.family.processes) == 2
			})

			time.Sleep(2 * timesDiffer) // the next session must be clearly newer
			locked := open("finn", "c APPEND INBOX {4}")
			must(t, os.WriteFile(filepath.Join(dir, "mail", "finn", "dovecot-uidlist.lock"), nil, 0o644))
			fmt.Fprint(locked, "text\r\n")
			began := time.Now()
			await.Within(t, bound, 200*time.Millisecond, "the hibernated sessions end", func() error {
				fmt.Fprint(polls, "d NOOP\r\n")
				fmt.Fprint(uploads, "a line\r\n")
				round(t, s, ports)
				if slices.ContainsFunc(hibernated, func(c *client) bool { return !c.ended.Load() }) || time.Since(began) < 3*idle {
					return errors.New("not yet")
				}
				return nil
			})
			for name, c := range map[string]*client{"the one that polls": polls, "the upload": uploads, "the one that waits for a lock": locked} {
				if c.ended.Load() {
					t.Errorf("%s has ended", name)
				}
			}
		})
	}
}

func drainRound(t *testing.T, s *Surplus, ports []int) {
	must(t, s.Look(t.Context(), endpointsAt(ports...)))
	must(t, s.EndQuiet(len(s.sessions), unsupported))
}

func surplusRound(t *testing.T, s *Surplus, ports []int) {
	_, _, err := s.Count(t.Context(), endpointsAt(ports...))
	must(t, err)
	_, err = s.End(t.Context(), 1, 2)
	must(t, err)
}

// This process stands for one with a long command: it reads files, and never waits for its client.
func TestAProcessThatWorksKeepsItsSilentConnection(t *testing.T) {
	t.Parallel()
	began := time.Now().Add(-time.Hour)
	self, err := procfs.Find(os.Getpid())
	must(t, err)
	p := &process{id: self, connections: []string{"own", "older"}, servedSince: began}
	for range 3 {
		p.follow()
	}
	f := family{processes: map[int]*process{self.PID: p}}
	owned := f.owned(map[string]session{"own": {last: began.Add(time.Second)}, "older": {last: began.Add(-time.Minute)}})
	if !owned["own"] || owned["older"] {
		t.Errorf("it claims %v", owned)
	}
}

func TestNoConnectionIsResetWhileEachHasAProcess(t *testing.T) {
	t.Parallel()
	now, both := time.Now(), []string{"silent", "busy"}
	f := family{processes: map[int]*process{1: {connections: both, servedSince: now}, 2: {connections: both, servedSince: now}}}
	if owned := f.owned(map[string]session{"silent": {last: now.Add(-time.Hour)}, "busy": {last: now}}); len(owned) != 2 {
		t.Errorf("the processes claim %v", owned)
	}
}
