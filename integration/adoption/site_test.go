package adoption

import (
	"cmp"
	"fmt"
	"maps"
	"testing"
	"time"

	"roster/integration/rig/checker/history"
	"roster/integration/rig/cluster"
	"roster/integration/rig/loopback"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/site"
	v1 "roster/proto/roster/v1"
)

// dialEvery is how often the checker dials each port.
const dialEvery = time.Second

// hostSite is a cluster whose hosts already served before Roster was installed.
type hostSite struct {
	*site.Site
	t            *testing.T
	dir, program string
	hosts        []*host
	watcher      *cluster.Watcher
}

// newHostSite starts the daemons of the hosts, and then members and agents that only
// observe. mode is the change mode of Stalwart. Unspecified: the agent chooses.
func newHostSite(t *testing.T, network *netns.Network, mode v1.ChangeMode) *hostSite {
	t.Helper()
	dir := loopback.Dir(t)
	t.Setenv("ROSTER_TEST_STALWART", "") // the fake needs no stores
	fake, err := program.Find(dir)
	if err != nil {
		t.Fatal(err)
	}
	setUpStalwarts(t, dir, fake)
	s := &hostSite{t: t, dir: dir, program: fake.Path}
	for number := 1; number <= 3; number++ {
		h := stalwart(t, dir, s.program, network.Host(), number)
		h.daemon.ChangeMode = mode
		s.hosts = append(s.hosts, h)
	}
	s.hosts = append(s.hosts, dovecot(t, dir, network.Host(), 4), postfix(t, dir, network.Host(), 5))
	var nodes []cluster.Node
	for _, h := range s.hosts {
		h.connect(t)
		nodes = append(nodes, h.node())
	}
	s.watcher = cluster.Watch(t, s.targets(), dialEvery, site.Heartbeat)
	s.Site = site.On(t, network, cluster.Options{})
	s.Populate(nodes...)
	return s
}

// protocols are those that the checker knows. For other services, it only checks that
// they accept connections.
var protocols = map[string]string{"imap": "imap", "jmap": "jmap", "webdav": "webdav", "smtp-inbound": "smtp"}

// targets returns the addresses that clients use.
func (s *hostSite) targets() []history.Target {
	var targets []history.Target
	for _, h := range s.hosts {
		for service, port := range h.ports {
			if port != 0 {
				target := history.Target{Node: h.id, Service: service, Address: h.address(service), Protocol: cmp.Or(protocols[service], "tcp")}
				if service == "webdav" {
					target.Path = "/dav/cal"
				}
				targets = append(targets, target)
			}
		}
	}
	return targets
}

// reached returns the ready services that clients can reach. Clients do not connect to
// smtp-outbound.
func reached(ready map[string]int) map[string]int {
	ready = maps.Clone(ready)
	delete(ready, "smtp-outbound")
	return ready
}

func (s *hostSite) untouched(when string) {
	s.t.Helper()
	for _, h := range s.hosts {
		h.untouched(s.t, when)
	}
}

// serves waits until each service is ready on this many nodes and no move is left to
// do.
func (s *hostSite) serves(what string, ready map[string]int) {
	s.t.Helper()
	s.Until(bound, what, func(now *cluster.Status) error {
		if !maps.Equal(now.Ready(), ready) || now.Topology != nil && (now.State != "ok" || !now.Settled) {
			return fmt.Errorf("%s, settled %v, ready %v: %v", now.State, now.Settled, now.Ready(), now.Sentences)
		}
		return nil
	})
}

// activate lets Roster control a node that it has only observed.
func (s *hostSite) activate(h *host) {
	s.t.Helper()
	s.CLI("node", "activate", h.id).OK(s.t)
	s.Until(bound, h.id+" acts", func(now *cluster.Status) error {
		for _, n := range now.Nodes {
			if n.ID == h.id && n.Mode != "act" {
				return fmt.Errorf("mode %s", n.Mode)
			}
		}
		return nil
	})
}

// restartAgent kills the agent of a host, and starts it again after the members have
// noticed.
func (s *hostSite) restartAgent(h *host) {
	s.t.Helper()
	s.Agents[h.id].Kill()
	missed := func(is bool) func(*cluster.Status) error {
		return func(now *cluster.Status) error {
			for _, n := range now.Nodes {
				if n.ID == h.id && (n.State != "up") != is {
					return fmt.Errorf("%s is %s", h.id, n.State)
				}
			}
			return nil
		}
	}
	s.Until(bound, "the agent of "+h.id+" is missed", missed(true))
	s.Agents[h.id].Start()
	s.Until(bound, "the agent of "+h.id+" is back", missed(false))
}
