package sessions

import (
	"context"
	"slices"
	"time"

	"roster/agent/daemon/sockets"
	"roster/agent/host/procfs"
	"roster/agent/mailserver"
	v1 "roster/proto/roster/v1"
)

const (
	// slowAnswer is the wait for the server from which a new session counts as slow.
	slowAnswer = time.Second
	// followEvery is the time between two looks at the server's processes. Only such looks show for how
	// long one has been quiet.
	followEvery = 5 * time.Second
)

// Surplus is the mailserver.Surplus of this host. It ends only sessions that were open at its first look.
// So a client that comes back to this node is not disturbed again.
type Surplus struct {
	Ender

	// old has the inodes of the first look. It is nil before that.
	old map[string]bool
	// oldProcesses are the first that were seen. A shared login process has old and new connections together.
	oldProcesses map[procfs.ID]bool
	// followed is when Count last looked at the processes.
	followed time.Time
	// newer has the later sessions that are still open.
	newer  map[string]login
	logins mailserver.Logins
}

// login says when a session was first seen, and how it has been counted.
type login struct {
	seen         time.Time
	slow, stayed bool
}

// Count implements mailserver.Surplus.
func (s *Surplus) Count(ctx context.Context, endpoints []*v1.Endpoint) (int, mailserver.Logins, error) {
	s.endpoints = endpoints
	if err := s.read(); err != nil {
		return 0, s.logins, err
	}
	s.noteSessions()
	if len(s.sessions) > 0 && time.Since(s.followed) >= followEvery {
		s.followProcesses(ctx)
	}
	return len(s.sessions), s.logins, nil
}

func (s *Surplus) followProcesses(ctx context.Context) {
	s.followed = time.Now()
	s.family.look(ctx, s.Server, s.sessions)
	if len(s.oldProcesses) > 0 {
		return
	}
	s.oldProcesses = make(map[procfs.ID]bool)
	for _, p := range s.family.processes {
		s.oldProcesses[p.id] = true
	}
}

func (s *Surplus) noteSessions() {
	if s.old == nil {
		s.old = make(map[string]bool, len(s.sessions))
		for inode := range s.sessions {
			s.old[inode] = true
		}
	}
	before := s.newer
	s.newer = make(map[string]login)
	for inode, one := range s.sessions {
		if s.old[inode] {
			continue
		}
		l, known := before[inode]
		if !known {
			l.seen = s.now
			s.logins.Arrived++
		}
		// A prompt answer has the same time as its command, so only a later command shows a wait.
		waits := !one.Answered && !one.Tied || one.Sent == 0
		if !l.slow && waits && one.Silent >= slowAnswer {
			l.slow = true
			s.logins.Slow++
		}
		if !l.stayed && !waits && s.now.Sub(l.seen) >= mailserver.StaysFor {
			l.stayed = true
			s.logins.Stayed++
		}
		s.newer[inode] = l
	}
}

// End implements mailserver.Surplus.
func (s *Surplus) End(ctx context.Context, due, limit int) (ended int, err error) {
	if err := s.Look(ctx, s.endpoints); err != nil {
		return 0, err
	}
	isOld := func(inode string) bool { return s.old[inode] }
	ended = s.family.kick(due, limit, func(p *process) bool {
		return s.oldProcesses[p.id] && slices.ContainsFunc(p.connections, isOld) && s.quietProcess(p)
	})
	reset := s.unowned(due-ended, func(one session) bool { return isOld(one.Inode) && s.quiet(one) })
	if err := sockets.Reset(reset); err != nil {
		return ended, err
	}
	return ended + len(reset), nil
}
