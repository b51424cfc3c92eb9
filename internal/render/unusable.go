package render

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"

	"roster/internal/render/statsocket"
	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

const (
	// unusableAfter is how long a server must be ready for the members, and down for HAProxy. The two
	// learn of a start, a drain or a crash at different times.
	unusableAfter = 10 * time.Second
	// mostUnusableEntries and mostUnusableNodes are the members' limits for one report.
	mostUnusableEntries = 64
	mostUnusableNodes   = 4096
)

// readyServers returns the service of each server that should take clients.
func readyServers(c *Config) map[route]string {
	ready := map[route]string{}
	for _, b := range c.Backends {
		for _, s := range b.Servers {
			if s.GetsClients && s.Verdict == enum.Word(v1.Verdict_VERDICT_READY) {
				ready[route{b.Name, s.Node}] = b.Service
			}
		}
	}
	return ready
}

// Unusable finds the ready servers that HAProxy cannot use. It is safe for concurrent use.
type Unusable struct {
	mu   sync.Mutex
	down map[route]downServer
}

// downServer is a ready server that HAProxy has had as down at each look from first to last.
type downServer struct {
	route
	service, cause string
	first, last    time.Time
}

// Observe takes one look at the servers of the HAProxy that runs file.
func (u *Unusable) Observe(file File, servers []statsocket.Server, now time.Time) {
	u.mu.Lock()
	defer u.mu.Unlock()
	down := map[route]downServer{}
	for _, s := range servers {
		at := route{s.Backend, s.Name}
		before, wasDown := u.down[at]
		switch service, ready := file.ready[at]; {
		case !ready:
		case s.Fault != "":
			down[at] = downServer{route: at, service: service, cause: s.Fault, first: cmp.Or(before.first, now), last: now}
		case s.Unchecked && wasDown: // a reload proves nothing
			down[at] = before
		}
	}
	u.down = down
}

// Servers returns the servers that HAProxy cannot use, and that the newest file still has as ready.
// A node stands once for each service.
func (u *Unusable) Servers(file File) (all []*v1.UnusableServers) {
	down := u.longDown(file)
	unreached := noConnection(down)
	for _, s := range down {
		cause := oneLine(s.cause)
		if statsocket.LacksConnection(s.cause) {
			cause = oneLine(unreached)
		}
		i := slices.IndexFunc(all, func(e *v1.UnusableServers) bool { return e.GetService() == s.service && e.GetError() == cause })
		if i >= 0 {
			all[i].Nodes = append(all[i].Nodes, s.node)
		} else if len(all) < mostUnusableEntries {
			all = append(all, &v1.UnusableServers{Service: s.service, Error: cause, Nodes: []string{s.node}})
		}
	}
	return all
}

// noConnection returns one cause for all servers to which HAProxy gets no connection. One firewall can
// refuse some connections and drop others, since the kernel limits the rate of its refusals.
func noConnection(down []downServer) string {
	var causes []string
	for _, s := range down {
		if statsocket.LacksConnection(s.cause) {
			causes = append(causes, s.cause)
		}
	}
	slices.Sort(causes)
	return strings.Join(slices.Compact(causes), ", or ")
}

func (u *Unusable) longDown(file File) (all []downServer) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for at, s := range u.down {
		if _, ready := file.ready[at]; ready && s.last.Sub(s.first) >= unusableAfter {
			all = append(all, s)
		}
	}
	slices.SortFunc(all, func(a, b downServer) int {
		return cmp.Or(cmp.Compare(a.service, b.service), cmp.Compare(a.node, b.node), cmp.Compare(a.backend, b.backend))
	})
	all = slices.CompactFunc(all, func(a, b downServer) bool { return a.service == b.service && a.node == b.node })
	return all[:min(len(all), mostUnusableNodes)]
}
