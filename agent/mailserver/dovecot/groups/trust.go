package groups

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"roster/agent/host/hosttool"
	"roster/agent/mailserver/dovecot/doveconf"
)

// This file keeps the nodes of the store in login_trusted_networks. Dovecot then takes a client's address from them.

// PeersFile is the name of the file with these nodes. It may be loaded at any time.
const PeersFile = "dovecot-peers.conf"

func (s *Server) peersFile() string { return filepath.Join(filepath.Dir(s.cfg.Include), PeersFile) }

// peersText adds some hosts to the networks that the operator trusts. It skips an address without a port.
func peersText(series string, addresses []string) string {
	var ips []string
	for _, address := range addresses {
		if a, err := parseAddress(address); err == nil {
			ips = append(ips, a.Addr().String())
		}
	}
	slices.Sort(ips)
	ips = slices.Compact(ips)
	const comment = "# Roster writes this file. Do not edit it.\n"
	if series == series23 {
		return comment + "login_trusted_networks = $login_trusted_networks " + strings.Join(ips, " ") + "\n"
	}
	return comment + "login_trusted_networks {\n  " + strings.Join(ips, " = yes\n  ") + " = yes\n}\n"
}

// createPeersFile writes the file if it is missing, since Dovecot would not start without it.
func (s *Server) createPeersFile(series string) error {
	if _, err := os.Stat(s.peersFile()); err == nil {
		return nil
	}
	return writeConfig(s.peersFile(), peersText(series, []string{s.cfg.Address}))
}

// Trust implements usergroup.Server.
func (s *Server) Trust(ctx context.Context, peers []string, mayReload bool) error {
	in, err := s.find(ctx)
	if in.series == "" {
		return nil // Guard reports that
	}
	if err := writeConfig(s.peersFile(), peersText(in.series, append([]string{s.cfg.Address}, peers...))); err != nil {
		return err
	}
	version := hosttool.Stamp(s.peersFile())
	if err != nil || !mayReload || version == s.reloadedFor || !s.lacksPeer(peers) || !s.mayReloadForPeers(ctx, in) {
		return nil
	}
	s.reloadedFor = version
	if err := s.cfg.Runner.Run(ctx, s.cfg.Conf.Tool("doveadm", "reload")); err != nil {
		return fmt.Errorf("reload Dovecot: %w", err)
	}
	return nil
}

// lacksPeer reports whether the last Guard has found a config that does not trust some host. A reload cuts the logins
// that are under way, so a host that has left stays in force until the next one.
func (s *Server) lacksPeer(peers []string) bool {
	s.guard.Lock()
	defer s.guard.Unlock()
	loaded := s.guard.last.settings
	return loaded != nil && slices.ContainsFunc(peers, func(peer string) bool { return judgePeer(loaded, peer) != nil })
}

// mayReloadForPeers reports whether a reload would load a new list of peers, change nothing else, and end no session.
// The operator may not have finished another edit.
func (s *Server) mayReloadForPeers(ctx context.Context, in instance) bool {
	socket, noSocket := os.Stat(in.base + "/config") // a reload makes new sockets
	peers, noPeers := os.Stat(s.peersFile())
	if !in.running() || noSocket != nil || noPeers != nil || peers.ModTime().Before(socket.ModTime()) {
		return false
	}
	if !slices.Contains(s.cfg.Conf.Files(ctx), s.peersFile()) || !s.cfg.Conf.Edited(ctx, s.peersFile()).Before(socket.ModTime()) {
		return false
	}
	// So the files have the settings of the running Dovecot. doveconf also fails if a certificate is missing now.
	settings, err := s.cfg.Conf.Named(ctx, doveconf.ShutdownClients, doveconf.ShutdownTimeout)
	if err != nil || doveconf.MissingToKeepSessions(settings) != "" {
		return false
	}
	_, err = s.dump(ctx, "-nx")
	return err == nil
}
