package render

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"roster/internal/mail/service"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// A client that reaches another store does not find its mail. So a port belongs to one store, and each file
// says to which. That also holds while the store has no node. Only a new --port gives it to another one.

// holder says which store has a port.
type holder struct {
	port uint16
	// lane is the service, with -tls for implicit TLS. Only the backends of one lane compete for its ports.
	lane string
	// stores has several only if the port led to all of them before Roster could tell them apart.
	stores []string
	// flag is the name in --port that gave it the port, or "".
	flag string
}

var holderLine = regexp.MustCompile(`^# Port (\d+) is for (\S+) of the store (".*")(?:, by --port (\S+))?\n$`)

func (h holder) String() string {
	text := fmt.Sprintf("Port %d is for %s of the store %+q", h.port, h.lane, strings.Join(h.stores, "\n"))
	if h.flag != "" {
		text += ", by --port " + h.flag
	}
	return text
}

func parseHolder(line string) (_ holder, is bool) {
	if !strings.HasPrefix(line, "# Port ") {
		return holder{}, false
	}
	found := holderLine.FindStringSubmatch(line)
	if found == nil {
		return holder{}, false
	}
	port, badPort := strconv.ParseUint(found[1], 10, 16)
	stores, badStores := strconv.Unquote(found[3])
	return holder{uint16(port), found[2], strings.Split(stores, "\n"), found[4]}, badPort == nil && badStores == nil
}

// holdersOf gives the built-in templates what an operator's template does not get.
func holdersOf(c *Config) []holder { return c.holders }

// has reports whether a backend leads to a store of the holder.
func (h holder) has(b *Backend) bool {
	return h.lane == b.lane && slices.ContainsFunc(b.stores, func(store string) bool { return slices.Contains(h.stores, store) })
}

// storeOf returns a text that is the same for all backends with the same mailboxes, and the word for --port.
func storeOf(from *v1.Backend) (store, word string) {
	if from.GetStore() != node.Local || len(from.GetServers()) == 0 {
		return from.GetStore(), from.GetStore()
	}
	id := from.GetServers()[0].GetNode()
	return node.Local + " to " + id, id
}

// findHolders returns the holders of the last file, with the stores that their nodes have now.
func (c *Config) findHolders(o Options) []holder {
	all := slices.Clone(o.last.holders)
	for _, r := range o.last.routes {
		behind := slice.Filter(c.Backends, r.leadsTo)
		for _, lane := range lanesOf(behind) {
			own := slice.Filter(behind, func(b *Backend) bool { return b.lane == lane })
			i := slices.IndexFunc(all, func(h holder) bool { return h.port == r.port && h.lane == lane })
			if i < 0 && len(o.last.holders) > 0 {
				continue // it is another service on the same servers
			}
			if i < 0 {
				i, all = len(all), append(all, holder{port: r.port, lane: lane, flag: flagFor(r.port, own, o)})
			}
			all[i].stores = c.storesNow(all[i], own)
		}
	}
	// An SMTP server without a store has no mailboxes that a client could miss.
	isFree := func(h holder) bool {
		hasNoMail := slices.Equal(h.stores, []string{""}) && service.Of(strings.TrimSuffix(h.lane, tlsSuffix)).Queues
		return hasNoMail && !slices.ContainsFunc(c.Backends, h.has)
	}
	return slices.DeleteFunc(all, isFree)
}

// leadsTo reports whether a route has a node of a backend.
func (r *lastRoute) leadsTo(b *Backend) bool {
	if !strings.HasPrefix(r.backend, b.Service) || strings.HasPrefix(r.backend, service.Exchange+".") {
		return false
	}
	had := make(map[[2]string]bool)
	for _, s := range r.servers {
		had[[2]string{s.node, s.address}] = true
	}
	return slices.ContainsFunc(b.from.GetServers(), func(s *v1.BackendServer) bool {
		return slices.ContainsFunc(s.GetEndpoints(), func(e *v1.Endpoint) bool { return b.kind.takes(e) && had[[2]string{s.GetNode(), addressOf(e)}] })
	})
}

func lanesOf(backends []*Backend) []string {
	return slices.Compact(slices.Sorted(slices.Values(slice.Map(backends, func(b *Backend) string { return b.lane }))))
}

// flagFor returns the name in --port that gives a port to the lane of some backends, or "".
func flagFor(port uint16, backends []*Backend, o Options) string {
	for _, b := range backends {
		for _, name := range append(b.names(), b.lane) {
			if o.Ports[name] == port {
				return name
			}
		}
	}
	return ""
}

// storesNow returns the stores of a holder whose nodes are now in some backends. An agent can begin to report
// a store, or the operator can rename one. Neither changes the mailboxes behind the port.
func (c *Config) storesNow(h holder, backends []*Backend) (stores []string) {
	for _, b := range c.Backends {
		if h.has(b) {
			stores = append(stores, b.stores...)
		}
	}
	if isSettled := len(h.stores) == 1 && h.stores[0] != "" && len(stores) > 0; isSettled {
		return h.stores
	}
	for _, b := range backends {
		stores = append(stores, b.stores...)
	}
	return slices.Compact(slices.Sorted(slices.Values(stores)))
}

// keepMixedPorts makes one backend of the stores that share a port, until the operator chooses one of them.
func (c *Config) keepMixedPorts(holders []holder, o Options) {
	for _, h := range holders {
		parts := slice.Filter(c.Backends, func(b *Backend) bool { _, named := b.ownPort(o); return h.has(b) && !named })
		isChosen := slices.ContainsFunc(c.Backends, func(b *Backend) bool { port, _ := b.ownPort(o); return b.lane == h.lane && port == h.port })
		if len(h.stores) < 2 || len(parts) < 2 || isChosen {
			continue
		}
		whole := merged(parts, h)
		if c.mixesStores(parts) {
			whole.noteMixedStores(parts, h.port)
		}
		c.Backends[slices.Index(c.Backends, parts[0])] = whole
		c.Backends = slices.DeleteFunc(c.Backends, func(b *Backend) bool { return slices.Contains(parts, b) })
	}
}

// ownPort returns the port that --port gives to a backend by a name that no other store can get.
func (b *Backend) ownPort(o Options) (port uint16, named bool) {
	for _, name := range []string{b.storeName, b.Name} {
		if port, named = o.Ports[name]; named && name != b.lane {
			return port, true
		}
	}
	return 0, false
}

// merged returns one backend with the nodes of several.
func merged(parts []*Backend, h holder) *Backend {
	whole := *parts[0]
	whole.Name, whole.storeName, whole.aliases, whole.stores = h.lane, "", nil, nil
	servers := make(map[string]*v1.BackendServer)
	for _, b := range parts {
		whole.main = whole.main || b.main
		whole.aliases, whole.stores = append(whole.aliases, b.aliases...), append(whole.stores, b.stores...)
		for _, s := range b.from.GetServers() {
			servers[s.GetNode()] = s
		}
	}
	if !whole.main { // another store has the name of the service
		whole.Name = parts[0].Name
	}
	nodes := slices.Sorted(maps.Keys(servers))
	whole.from = &v1.Backend{Name: whole.Name, Service: whole.Service, Servers: slice.Map(nodes, func(id string) *v1.BackendServer { return servers[id] })}
	return &whole
}

// mixesStores reports whether one port for several backends can lead a client or a message to the wrong store.
func (c *Config) mixesStores(parts []*Backend) bool {
	known := slice.Filter(parts, func(b *Backend) bool { return b.from.GetStore() != "" })
	switch {
	case len(known) != 1:
		return len(known) > 1
	case known[0].from.GetStore() != node.Local: // during an upgrade, some agents of one shared store do not name it yet
		return false
	case !service.Of(known[0].Service).Queues:
		return true
	}
	// The other MTAs pass mail on. The one that delivers is wrong only if a recipient can have another store.
	return slices.ContainsFunc(c.Backends, func(b *Backend) bool {
		hasMail := service.Of(b.Service).HasMailboxes() && b.Service != "webdav"
		return hasMail && !slices.Equal(b.stores, known[0].stores)
	})
}

// noteMixedStores names the flags that would give a port to one of the parts of a backend.
func (b *Backend) noteMixedStores(parts []*Backend, port uint16) {
	flags := slice.Map(parts, func(part *Backend) string { return part.flagFor(port) })
	mixed := hazard{v1.RiskKind_RISK_KIND_MIXED_STORES, oneLine(strings.Join(flags, ", "))}
	b.findings = []finding{{hazard: mixed, nodes: slice.Map(b.from.GetServers(), (*v1.BackendServer).GetNode)}}
}

// flagFor returns the flag that gives a port to the store of a backend.
func (b *Backend) flagFor(port uint16) string {
	name := b.storeName
	if name == "" {
		name = b.Name
	}
	return fmt.Sprintf("--port %s=%d", name, port)
}

// noteHolders writes down the store of each port. A port without a backend stays with its last holder.
func (c *Config) noteHolders(before []holder) {
	for _, l := range c.Listeners {
		for _, b := range l.backends() {
			c.holders = append(c.holders, holder{l.Port, b.lane, slices.Sorted(slices.Values(b.stores)), b.flag})
		}
	}
	for _, h := range before {
		isTaken := slices.ContainsFunc(c.holders, func(now holder) bool { return now.port == h.port && now.lane == h.lane })
		if !isTaken && !slices.ContainsFunc(c.Backends, h.has) {
			c.holders = append(c.holders, h)
		}
	}
}
