package dovecot

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"roster/agent/daemon/sockets"
	"roster/agent/mailserver"
	"roster/agent/mailserver/dovecot/doveconf"
	"roster/agent/mailserver/dovecot/groups"
	"roster/internal/slice"
	"roster/proto/pause"
)

// idleWithin is how long CheckReload waits for a moment without a connection. Probes and checks make short ones.
const idleWithin = 2 * time.Second

// HeaderNow implements mailserver.HeaderOpener.
func (s *Server) HeaderNow(ctx context.Context) (state mailserver.HeaderState, _ error) {
	config, err := s.configFile(ctx)
	if err != nil {
		return state, err
	}
	file, noFile := os.Stat(headerFileBeside(config))
	if noFile == nil {
		loaded, unknown := s.loadTime(ctx)
		state.Unloaded = unknown == nil && file.ModTime().After(loaded)
	}
	state.Balancers, err = mailserver.BalancersIn(headerFileBeside(config))
	return state, err
}

// loadTime returns when Dovecot last read its config. A reload makes new sockets.
func (s *Server) loadTime(ctx context.Context) (time.Time, error) {
	named, err := s.conf().Named(ctx, "base_dir")
	if err != nil {
		return time.Time{}, err
	}
	socket, err := os.Stat(filepath.Join(named.Get("base_dir"), "config"))
	if err != nil {
		return time.Time{}, err
	}
	return socket.ModTime(), nil
}

// CheckReload implements mailserver.HeaderOpener.
func (s *Server) CheckReload(ctx context.Context) error {
	loaded, err := s.loadTime(ctx)
	if err != nil {
		return err
	}
	own := slice.Filter(s.conf().Files(ctx), func(path string) bool {
		return filepath.Base(path) == headerFile || filepath.Base(path) == groups.PeersFile
	})
	if s.conf().Edited(ctx, own...).After(loaded) {
		return errors.New("the config of Dovecot has changed since its last reload")
	}
	// So the files have the settings of the running Dovecot. doveconf also fails if a certificate is missing now.
	if _, err := s.conf().Dump(ctx, "-nx"); err != nil {
		return err
	}
	settings, err := s.conf().Named(ctx, doveconf.ShutdownClients, doveconf.ShutdownTimeout, "service")
	if err != nil {
		return err
	}
	if missing := doveconf.MissingToKeepSessions(settings); missing != "" && !becomesIdle(ctx, listenerPorts(settings)) {
		return fmt.Errorf("a reload would end sessions, unless the node is drained or Dovecot has `%s`", missing)
	}
	return nil
}

func listenerPorts(settings *doveconf.Section) (ports []uint32) {
	for _, service := range settings.Each("service") {
		for _, listener := range service.Each("inet_listener") {
			if port, err := strconv.ParseUint(listener.Get("port"), 10, 16); err == nil {
				ports = append(ports, uint32(port))
			}
		}
	}
	return ports
}

// becomesIdle reports whether some ports have no connection at some moment within idleWithin.
func becomesIdle(ctx context.Context, ports []uint32) bool {
	ctx, cancel := context.WithTimeout(ctx, idleWithin)
	defer cancel()
	for ; ctx.Err() == nil; pause.For(ctx, idleWithin/10) {
		open, err := sockets.All(sockets.Established)
		if err == nil && !slices.ContainsFunc(open, func(s sockets.Socket) bool { return slices.Contains(ports, s.Port) }) {
			return true
		}
	}
	return false
}
