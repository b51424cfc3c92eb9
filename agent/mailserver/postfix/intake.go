package postfix

import (
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"roster/agent/mailserver/postfix/postconf"
)

// intake has what a Sampler has seen of the mail from other hosts. It is safe for concurrent use.
type intake struct {
	mu   sync.Mutex
	seen Accepted
}

// Accepted says when Postfix last began to take a message that it then accepted. A time is zero if there was none.
type Accepted struct {
	// Watched is true once the agent can see new messages.
	Watched bool
	// FromClient is for any other host. FromStranger is for one that Postfix has no reason to trust, and that
	// must therefore pass all its policies.
	FromClient, FromStranger time.Time
}

// Accepted returns the newest messages.
func (i *intake) Accepted() Accepted {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.seen
}

func (i *intake) watched() {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.seen.Watched = true
}

func (i *intake) add(all []queuedEnvelope, p policy) {
	i.mu.Lock()
	defer i.mu.Unlock()
	for _, e := range all {
		client := e.client
		if p.filtersBeforeQueue {
			client = e.origin
		}
		if !client.IsValid() || client.IsLoopback() || slices.Contains(p.own, client) {
			continue
		}
		if e.arrival.After(i.seen.FromClient) {
			i.seen.FromClient = e.arrival
		}
		if !e.loggedIn && !p.trusts(client) && e.arrival.After(i.seen.FromStranger) {
			i.seen.FromStranger = e.arrival
		}
	}
}

// policy has the settings that tell a stranger from other clients.
type policy struct {
	own     []netip.Addr
	trusted []netip.Prefix
	// filtersBeforeQueue means that a message reaches the queue only from a filter, which names its client.
	// Behind a filter after the queue, that name must not count: the client's login is no longer known there.
	filtersBeforeQueue bool
}

func sitePolicy(settings postconf.Values, services postconf.Services, own []netip.Addr) policy {
	const filter = "smtpd_proxy_filter"
	hasFilter := func(s postconf.Service) bool { return s.Options[filter] != "" }
	p := policy{own: own, filtersBeforeQueue: settings[filter] != "" || slices.ContainsFunc(services, hasFilter)}
	brackets := strings.NewReplacer("[", "", "]", "")
	for _, entry := range settings.List("mynetworks") {
		entry = brackets.Replace(entry)
		if network, err := netip.ParsePrefix(entry); err == nil {
			p.trusted = append(p.trusted, network)
		} else if ip, err := netip.ParseAddr(entry); err == nil {
			p.trusted = append(p.trusted, netip.PrefixFrom(ip, ip.BitLen()))
		}
	}
	return p
}

func (p policy) trusts(client netip.Addr) bool {
	return slices.ContainsFunc(p.trusted, func(network netip.Prefix) bool { return network.Contains(client) })
}
