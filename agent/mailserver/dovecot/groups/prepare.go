package groups

import (
	"context"
	"os"
)

// JudgeFiles returns an error unless Dovecot would have the guard after a reload or a start.
func (s *Server) JudgeFiles(ctx context.Context) error {
	s.guard.Lock()
	defer s.guard.Unlock()
	own, err := parseAddress(s.cfg.Address)
	if err != nil {
		return err
	}
	in, err := s.find(ctx)
	if err != nil {
		return err
	}
	found, err := s.onDisk(ctx, in, own)
	if err != nil {
		return err
	}
	return found.fault
}

// Runs reports whether Dovecot is known to run.
func (s *Server) Runs(ctx context.Context) bool {
	in, err := s.find(ctx)
	return err == nil && in.running()
}

// HasOwnedFile reports whether an agent has said, since the boot, which groups Dovecot may open.
func (s *Server) HasOwnedFile() bool {
	_, err := os.Stat(s.path(ownedFile))
	return err == nil
}
