package render

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"roster/internal/mail/service"
	"roster/internal/render/statsocket"
)

// DefaultSocket is the usual path of HAProxy's stats socket. Its folder exists in the packages of
// Debian and Red Hat, and in HAProxy's container image.
const DefaultSocket = "/var/lib/haproxy/roster.sock"

const (
	// LookEvery is the pause between two calls of File.Servers.
	LookEvery = 250 * time.Millisecond
	// silentFor is how long a host must be silent before its sessions end.
	silentFor = 5 * time.Second
	// avoidAfter is how long an agent must be silent before its node needs a new check to get clients.
	avoidAfter = 2 * time.Second
)

// rareCheck returns the pause between HAProxy's own checks of a backend, or 0 for the usual one.
//
// A daemon logs each check that waits for its greeting, and so does each milter. Such checks can be
// rare where the agents tell HAProxy of a daemon that is dead or hangs, and Silence of a silent host.
func rareCheck(b *Backend) time.Duration {
	lacksAgent := func(s Server) bool { return s.AgentPort == 0 }
	switch {
	case b.Greeting == "", !b.watched, slices.ContainsFunc(b.Servers, lacksAgent):
		return 0
	case service.Of(b.Service).EndsWhenSick():
		return 3500 * time.Millisecond // Silence needs a failed check within about silentFor
	}
	return 7500 * time.Millisecond
}

// addSocket adds what Roster needs to ask the HAProxy that runs the file. The name of an empty
// backend tells the file from every other one.
func (f *File) addSocket(c *Config) {
	f.socket = statsocket.Socket(c.Socket)
	f.ready, f.lasting = readyServers(c), lastingWeights(c)
	f.version = fmt.Sprintf("roster:%.6x", sha256.Sum256(withoutMarks(f.Text)))
	f.Text = fmt.Appendf(f.Text, "\n# This name tells Roster which file HAProxy runs.\nbackend %s from roster\n", f.version)
	for _, b := range c.Backends {
		f.checked = append(f.checked, b.Name)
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

// Silence keeps clients away from hosts that are frozen or off. HAProxy itself ignores an agent that
// does not answer. Its own on-marked-down would also end the sessions of a node that drains, since
// that one refuses the check.
type Silence struct {
	routes map[route]silentRoute
}

// route is one server of one backend.
type route struct{ backend, node string }

// silentRoute is a server whose agent has not answered since a time.
type silentRoute struct {
	since   time.Time
	avoided bool
}

// Act takes one look at the servers of the HAProxy that runs file. It marks those on silent hosts as
// down, and ends their sessions. It returns the servers whose sessions it ended.
func (s *Silence) Act(ctx context.Context, file File, servers []statsocket.Server) (ended []statsocket.Server, err error) {
	avoid, end := s.observe(file, servers, time.Now())
	for _, server := range avoid {
		if err := file.socket.MarkDown(ctx, server.Backend, server.Name); err != nil {
			return nil, err
		}
	}
	for i, server := range end {
		if err := file.socket.EndSessions(ctx, server.Backend, server.Name); err != nil {
			return end[:i], err
		}
	}
	return end, nil
}

// observe decides about the servers whose agents are silent, if another server can take their clients.
//
// After avoidAfter, a server must be avoided until it passes HAProxy's next check. That happens once,
// since perhaps only the agent hangs. After silentFor, its sessions must end if it fails that check.
func (s *Silence) observe(file File, servers []statsocket.Server, now time.Time) (avoid, end []statsocket.Server) {
	routes, serves := make(map[route]silentRoute), make(map[string]bool)
	for _, server := range servers {
		serves[server.Backend] = serves[server.Backend] || server.Up && server.AgentWait == 0
	}
	for _, server := range servers {
		// Without a check, nothing would bring the server back.
		if server.AgentWait == 0 || !slices.Contains(file.checked, server.Backend) {
			continue
		}
		key := route{server.Backend, server.Name}
		silent, known := s.routes[key]
		if !known {
			silent.since = now.Add(-server.AgentWait)
		}
		long, replaced := now.Sub(silent.since), serves[server.Backend]
		if replaced && long >= avoidAfter && server.Up && !silent.avoided {
			avoid, silent.avoided = append(avoid, server), true
		}
		mayEnd := server.Sessions > 0 && slices.Contains(file.mayEnd, server.Backend)
		if replaced && long >= silentFor && server.Failed && mayEnd {
			end = append(end, server)
		}
		routes[key] = silent
	}
	s.routes = routes
	return avoid, end
}
