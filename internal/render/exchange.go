package render

import (
	"cmp"
	"hash/crc32"
	"slices"
	"strings"

	"roster/internal/mail/service"
	"roster/internal/slice"
)

// A Stalwart keeps the subscriptions of EWS, and what Outlook has not saved yet, in one process. So all
// requests of a client must reach one node. The balancer chooses that node by a consistent hash of the
// client's login name. That needs no table, so two balancers agree, and a reload forgets nothing.

// exchangePaths returns the paths that a balancer sends to a backend of Exchange.
func exchangePaths() []string { return append(service.ExchangeFolders(), "/autodiscover") }

// pathPattern returns a regular expression for the paths of a backend, and for all below them.
func pathPattern(b *Backend) string { return "^(" + strings.Join(b.Paths, "|") + ")(/|$)" }

// isWeb reports whether a backend may carry a request of ActiveSync, which can be silent for 59 minutes.
// That includes backends whose requests the balancer cannot read.
func isWeb(b *Backend) bool { return service.Of(b.Service).Web }

// addExchangeFallbacks gives the paths of Exchange to a listener's nodes of JMAP, unless a node with the
// service exchange gets clients there. A Stalwart answers these paths wherever it serves JMAP.
func (c *Config) addExchangeFallbacks() {
	getsClients := func(s Server) bool { return s.Clients }
	for _, l := range c.Listeners {
		placed := l.Exchange != nil && slices.ContainsFunc(l.Exchange.Servers, getsClients)
		jmap := slice.Find(l.backends(), func(b *Backend) string { return b.Service }, "jmap")
		if placed || jmap == nil || !jmap.HTTP || !jmap.hasStalwart() {
			continue
		}
		fallback := *jmap
		fallback.Name = service.Exchange + "." + jmap.Name
		fallback.Sticky, fallback.Paths = true, exchangePaths()
		l.Exchange = &fallback
		c.Backends = append(c.Backends, &fallback)
	}
}

func (b *Backend) hasStalwart() bool {
	for _, s := range b.from.GetServers() {
		if cmp.Or(s.GetSoftware(), s.GetDaemon()) == "stalwart" {
			return true
		}
	}
	return false
}

// mostServerID is the largest id that HAProxy's hash tells from all smaller ones. It multiplies
// an id by 4096, in 32 bits.
const mostServerID = 1<<20 - 1

// serverIDs returns an id for each node of a backend. HAProxy's hash places a server by its id, which is its
// line by default. A new node would then move the clients of all nodes below it.
func serverIDs(b *Backend) map[string]uint32 {
	ids, taken := make(map[string]uint32), make(map[uint32]bool)
	for _, s := range b.Servers {
		id := 1 + crc32.ChecksumIEEE([]byte(s.Node))%mostServerID
		for taken[id] {
			id = 1 + id%mostServerID
		}
		ids[s.Node], taken[id] = id, true
	}
	return ids
}

// hashedServers returns the servers of a sticky backend for nginx. Its hash allows no backups, and
// gives up after 20 servers that are down. So the list has only the servers that should get clients now.
func hashedServers(b *Backend) []Server {
	usable := slice.Filter(b.Servers, func(s Server) bool { return s.Clients })
	if near := slice.Filter(usable, func(s Server) bool { return !s.Backup }); len(near) > 0 {
		return near
	}
	if len(usable) > 0 {
		return usable
	}
	return b.Servers // nginx refuses an empty list
}
