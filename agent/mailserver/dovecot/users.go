package dovecot

import (
	"context"
	"path/filepath"
	"slices"

	"roster/agent/mailserver/dovecot/groups"
	"roster/agent/watch/users"
	"roster/internal/users/usergroup"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// adviseReload is the code of a notice.
const adviseReload = "RELOAD_REPAIRS"

// Users implements users.Provider.
func (s *Server) Users(c users.Config) users.Config {
	if s.daemon.KeepsUsers {
		c.Server, c.Ports = groups.New(s.groupsConfig(c)), groups.PeerPorts()
	}
	return c
}

// InspectUsers implements users.Inspector.
func (s *Server) InspectUsers(ctx context.Context, c users.Config, found *filev1.DaemonCheck) {
	server := s.reader(c)
	found.Unlisted = slices.DeleteFunc(found.GetUnlisted(), func(address string) bool { return groups.IsPeerPort(c.Address, address) })
	guard, by := server.Guard(ctx, nil), users.Grouping(c.DataDir)
	review := server.Review(ctx)
	found.UserGuard = review.Reported(guard, by)
	for _, n := range review.Notices(guard, by) {
		n.Advice = n.GetAdvice() && !usergroup.WarnsOfReload(n) // a script must not go on to the reload
		found.Notices = append(found.Notices, n)
	}
	if guard.GetFault() == "" || review.Disk.GetProven() { // otherwise these settings may have nothing to do with `users`
		found.Notices = append(found.Notices, server.Exposures(ctx, users.ReadStored(c).Addresses)...)
	}
	if review.ReloadRepairs(guard) {
		text := "Its config on disk is right for `users`, unlike the running one. Reload Dovecot."
		found.Notices = append(found.Notices, &v1.Notice{Code: adviseReload, Text: text, Advice: true})
	} else if guard.GetFault() != "" {
		found.UserLines = server.Lines(ctx)
	}
}

func (s *Server) groupsConfig(c users.Config) groups.Config {
	return groups.Config{
		Daemon: s.daemon.Config, Runner: s.daemon.Runner(), Conf: s.conf(), Calls: c.Calls,
		Include: filepath.Join(c.DataDir, "dovecot-users.conf"), Dir: c.RunDir, Address: c.Address,
	}
}
