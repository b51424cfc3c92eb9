package render

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"roster/internal/mail/service"
	"roster/internal/render/statsocket"
	"roster/internal/slice"
)

// DefaultSocket is the usual path of HAProxy's stats socket. Its folder exists in the packages of
// Debian and Red Hat, and in HAProxy's container image.
const DefaultSocket = "/var/lib/haproxy/roster.sock"

const (
	// LookEvery is the pause between two calls of File.Servers.
	LookEvery = 250 * time.Millisecond
	// silentFor is how long a host must be silent before its sessions end.
	silentFor = 5 * time.Second
)

// addSocket adds what Roster needs to ask the HAProxy that runs the file. The name of an empty
// backend tells the file from every other one.
func (f *File) addSocket(c *Config) {
	f.socket = statsocket.Socket(c.Socket)
	f.ready = readyServers(c)
	f.version = fmt.Sprintf("roster:%.6x", sha256.Sum256(f.Text))
	f.Text = fmt.Appendf(f.Text, "\n# This name tells Roster which file HAProxy runs.\nbackend %s from roster\n", f.version)
	for _, b := range c.Backends {
		if service.Of(b.Service).EndsWhenSick() {
			f.mayEnd = append(f.mayEnd, b.Name)
		}
	}
}

// Servers asks the HAProxy that runs the file. Without a socket, it returns none.
func (f File) Servers(ctx context.Context) ([]statsocket.Server, error) {
	if f.socket == "" {
		return nil, nil
	}
	return f.socket.Servers(ctx)
}

// Silence ends HAProxy's sessions on hosts that are frozen or off, so that their clients connect
// to another node. HAProxy's own on-marked-down would also end the sessions of a node that drains,
// since that one refuses the check.
type Silence struct {
	since map[route]time.Time
}

// route is one server of one backend.
type route struct{ backend, node string }

// EndSessions takes one look at the servers of the HAProxy that runs file, and returns those whose sessions it ended.
func (s *Silence) EndSessions(ctx context.Context, file File, servers []statsocket.Server) ([]statsocket.Server, error) {
	servers = slice.Filter(servers, func(server statsocket.Server) bool { return slices.Contains(file.mayEnd, server.Backend) })
	silent := s.observe(servers, time.Now())
	for i, server := range silent {
		if err := file.socket.EndSessions(ctx, server.Backend, server.Name); err != nil {
			return silent[:i], err
		}
	}
	return silent, nil
}

// observe returns the servers whose sessions must end: the service fails its check, the agent
// has not answered for silentFor, and another server can take the clients.
func (s *Silence) observe(servers []statsocket.Server, now time.Time) (silent []statsocket.Server) {
	since, serves := make(map[route]time.Time), make(map[string]bool)
	for _, server := range servers {
		serves[server.Backend] = serves[server.Backend] || server.Up && server.AgentWait == 0
	}
	for _, server := range servers {
		if server.AgentWait == 0 {
			continue
		}
		key := route{server.Backend, server.Name}
		began, known := s.since[key]
		if !known {
			began = now.Add(-server.AgentWait)
		}
		since[key] = began
		if server.Failed && server.Sessions > 0 && serves[server.Backend] && now.Sub(began) >= silentFor {
			silent = append(silent, server)
		}
	}
	s.since = since
	return silent
}
