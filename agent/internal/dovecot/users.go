package dovecot

import (
	"context"
	"path/filepath"
	"slices"

	"roster/agent/internal/dovecot/groups"
	"roster/agent/internal/users"
	filev1 "roster/proto/roster/file/v1"
)

// Users implements mailserver.UserKeeper.
func (s *Server) Users(c users.Config) users.Config {
	if s.daemon.KeepsUsers {
		c.Server = groups.New(s.groupsConfig(c))
	}
	return c
}

// InspectUsers implements mailserver.UserInspector.
func (s *Server) InspectUsers(ctx context.Context, c users.Config, found *filev1.DaemonCheck) {
	cfg := s.groupsConfig(c)
	cfg.ReadOnly = true
	server := groups.New(cfg)
	found.Unlisted = slices.DeleteFunc(found.GetUnlisted(), func(address string) bool { return groups.IsPeerPort(c.Address, address) })
	found.UserGuard = server.Guard(ctx, nil)
	if found.GetUserGuard().GetFault() != "" {
		found.UserLines = server.Lines(ctx)
	}
}

func (s *Server) groupsConfig(c users.Config) groups.Config {
	return groups.Config{
		Daemon: s.daemon.Config, Runner: s.daemon.Runner(), Conf: s.conf(),
		Include: filepath.Join(c.DataDir, "dovecot-users.conf"), Dir: c.RunDir, Address: c.Address,
	}
}
