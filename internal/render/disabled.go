package render

import (
	"bytes"
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"roster/internal/render/statsocket"
	v1 "roster/proto/roster/v1"
)

// An operator's `disable server` must stay in force. Three things would end it: an agent's answer, a reload, and the
// second backend that takes the clients when no server of the first one is up.

// twinSuffix ends the name of that second backend.
const twinSuffix = ":unchecked"

// weightCapability is the capability from which an agent can answer with only a weight.
const weightCapability = 6

// agentRequest returns what HAProxy sends to the agent of a server. When that changes, so does the file. The reload
// then ends a drain that an older agent has left in HAProxy.
func agentRequest(b *Backend, s Server) string {
	all := b.from.GetServers()
	at, found := slices.BinarySearchFunc(all, s.Node, func(s *v1.BackendServer, id string) int { return strings.Compare(s.GetNode(), id) })
	if found && all[at].GetAgentCapability() >= weightCapability {
		return b.Service + " weight"
	}
	return b.Service
}

// Disabled knows the servers that an operator has disabled in the running HAProxy. Each file marks them, so that any
// reload or restart keeps them disabled. It is safe for concurrent use.
type Disabled struct {
	mu sync.Mutex
	// routes is nil until HAProxy has answered.
	routes map[route]bool
}

// Observe takes one look at the servers of HAProxy, and reports whether the file must change.
func (d *Disabled) Observe(servers []statsocket.Server) (changed bool) {
	routes := map[route]bool{}
	for _, s := range servers {
		if s.Disabled && !strings.HasSuffix(s.Backend, twinSuffix) {
			routes[route{s.Backend, s.Name}] = true
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	changed = d.routes == nil || !maps.Equal(d.routes, routes)
	d.routes = routes
	return changed
}

// current returns the disabled servers. Until HAProxy answers, they are those of the last file. d may be nil.
func (d *Disabled) current(last []byte) map[route]bool {
	if d != nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.routes != nil {
			return d.routes
		}
	}
	routes, backend := map[route]bool{}, ""
	for line := range strings.Lines(string(last)) {
		words := strings.Fields(line)
		if len(words) > 1 && words[0] == "backend" {
			backend = words[1]
		} else if disabledMark.MatchString(line) && bytes.HasPrefix(last, []byte(firstLine)) {
			routes[route{backend, words[1]}] = true
		}
	}
	return routes
}

// Servers returns the disabled servers that a file has as ready, by service.
func (d *Disabled) Servers(file File) (all []*v1.UnusableServers) {
	nodes := map[string][]string{}
	for at := range d.current(nil) {
		if service, ready := file.ready[at]; ready {
			nodes[service] = append(nodes[service], at.node)
		}
	}
	room := mostUnusableNodes
	for _, service := range slices.Sorted(maps.Keys(nodes))[:min(len(nodes), mostUnusableEntries)] {
		ids := slices.Compact(slices.Sorted(slices.Values(nodes[service])))
		ids = ids[:min(len(ids), room)]
		all, room = append(all, &v1.UnusableServers{Service: service, Nodes: ids}), room-len(ids)
	}
	return all
}

// FollowInTwins disables and enables each server of a second backend together with that of the first one.
func FollowInTwins(ctx context.Context, file File, servers []statsocket.Server) error {
	disabled := map[route]bool{}
	for _, s := range servers {
		disabled[route{s.Backend, s.Name}] = s.Disabled
	}
	for _, s := range servers {
		first, isTwin := strings.CutSuffix(s.Backend, twinSuffix)
		if wanted := disabled[route{first, s.Name}]; isTwin && wanted != s.Disabled {
			if err := file.socket.SetDisabled(ctx, s.Backend, s.Name, wanted); err != nil {
				return err
			}
		}
	}
	return nil
}

var disabledMark = regexp.MustCompile(`(?m)^(  server .*) disabled$`)

// withoutMarks returns a file as if no server were disabled. HAProxy needs no reload for a change of these marks.
func withoutMarks(text []byte) []byte {
	if !bytes.Contains(text, []byte(" disabled\n")) || !bytes.HasPrefix(text, []byte(firstLine)) {
		return text
	}
	return disabledMark.ReplaceAll(text, []byte("$1"))
}
