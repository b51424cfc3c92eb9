package server

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"time"

	"roster/proto/pause"
	"roster/server/moment"
)

const (
	// leaderSeenFile is an empty file in the data folder. Its modification time outlasts a restart.
	leaderSeenFile = "leader-seen"
	saveSeenEvery  = 5 * time.Second
)

// leaderSeen has the last time at which this member heard a leader. If it leads next, the time since then
// is unknown. A calm cluster writes nothing to its log, so the log cannot tell.
type leaderSeen struct {
	mu   sync.Mutex
	last time.Time
}

// note records that there was a leader at a time. It returns how long before that there last was one.
func (s *leaderSeen) note(at time.Time) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.last
	s.last = moment.Later(before, at)
	return s.last.Sub(before)
}

func (s *leaderSeen) time() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.last
}

// load reads the time of the last process. It must be called before the other methods.
func (s *leaderSeen) load(dir string) {
	if info, err := os.Stat(filepath.Join(dir, leaderSeenFile)); err == nil {
		s.last = info.ModTime()
	}
}

// noteLeaders keeps m.leaderSeen and its file current, until ctx ends. While this member leads,
// recordIncidents notes that.
func (m *Member) noteLeaders(ctx context.Context) error {
	file := filepath.Join(m.cfg.Dir, leaderSeenFile)
	var saved time.Time
	for pause.For(ctx, observeEvery) {
		if leader, known := m.raft.Leader(); known && leader != m.identity.ID {
			m.leaderSeen.note(m.raft.LeaderContact()) // Raft names a lost leader until its timeout
		}
		if last := m.leaderSeen.time(); last.Sub(saved) >= saveSeenEvery {
			saved = last
			if err := errors.Join(os.WriteFile(file, nil, 0o600), os.Chtimes(file, last, last)); err != nil {
				m.log.Debug("the time of the last leader was not saved", "error", err)
			}
		}
	}
	return nil
}
