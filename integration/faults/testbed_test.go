package faults

import (
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/client"
	"roster/client/identity"
	"roster/integration/rig/cluster"
	"roster/integration/rig/load"
	"roster/integration/rig/loopback"
	"roster/integration/rig/netns"
	"roster/integration/rig/site"
	v1 "roster/proto/roster/v1"
)

// testbed is a cluster that a scenario may break. Each member and each node has its own
// host. The test, the load and the checker can reach all of them.
type testbed struct {
	*site.Site
	t       *testing.T
	network *netns.Network
	// hosts has the hosts of members by name, those of nodes by id, and some other hosts.
	hosts   map[string]*netns.Host
	proxies *proxies
	tls     *tls.Config
	load    *load.Load
	random  *rand.Rand
	row     *row
	// fleet is how many agents run no service.
	fleet int
	// ready is how many nodes of each service are ready when the cluster is healthy.
	ready map[string]int
	// part is 0 in the first run and 1 in the last.
	part float64
	mailServers
}

// All nodes except one serve, and one of them may be lost.
const topology = `cluster: example-mail
name: faults
policy: {drain_delay: 0s, down_after: %[3]s, return_after: %[4]s, replace_after: %[5]s}
pools:
  - {name: mailbox, services: [%[1]s], nodes: ["mail-[1-%[6]d]"], count: %[2]d}
services:
`

// topology writes a topology file in which nodes serve these services.
func (s *testbed) topology(name string, services ...string) (file string) {
	s.t.Helper()
	all := len(s.Agents)
	text := fmt.Sprintf(topology, strings.Join(services, ", "), all-1, site.DownAfter, site.ReturnAfter, site.ReplaceAfter, all)
	for _, service := range services {
		text += fmt.Sprintf("  - {name: %s, floor: %d, drain_timeout: 2s}\n", service, all-2)
	}
	return s.File(name+".yaml", text)
}

func newTestbed(t *testing.T, network *netns.Network, sc scenario) *testbed {
	t.Helper()
	s := &testbed{t: t, network: network, hosts: map[string]*netns.Host{}, fleet: sc.agents}
	if sc.nodes == 0 {
		sc.nodes = 4
	}
	options := cluster.Options{HTTP: true, Profile: "lan", Places: s.places(sc.disk)}
	nodes := s.nodes(sc.nodes, sc.agentDisk)
	watched := nodes
	if sc.mode != 0 {
		options.Profile = "relaxed" // this scenario breaks no member
		nodes, watched = s.runStalwart(loopback.Dir(t), nodes, sc.mode)
	}
	s.Site = site.New(t, options, nodes...)
	if sc.wired {
		s.wire()
	}
	files := s.Certs("admin", "ann")
	var err error
	if s.tls, err = identity.ClientTLS(identity.Files{CA: files.CA, Cert: files.Cert, Key: files.Key}, s.Name); err != nil {
		t.Fatal(err)
	}
	if sc.agents > 0 {
		startFleet(t, fleetConfig{Members: s.addresses(), Agents: sc.agents, Authority: filepath.Dir(files.CA), Sources: network.Addresses(50)})
		s.allUp()
	}
	status := s.Apply("faults", s.topology("faults", "imap", "smtp-inbound"))
	s.ready = status.Ready()
	s.Watch(watched)
	floors := site.FloorsOf(status)
	if sc.mode != 0 {
		delete(floors, "smtp-inbound") // see runStalwart
	}
	s.Watcher.Floors(floors)
	return s
}

// asUnit returns the command line that runs a member with the CPU priority of its systemd
// unit. Its session has about ten times the weight of other sessions, as with
// CPUWeight=1000. Kernels without autogroup use the nice value alone.
func asUnit(argv ...string) []string {
	const command = `echo -10 2>/dev/null >/proc/self/autogroup; exec nice -n -10 "$0" "$@"`
	return append([]string{"sh", "-c", command}, argv...)
}

// at returns the place of a member that runs on a host.
func at(host *netns.Host) cluster.Place {
	return cluster.Place{Host: host.Address, Within: func(argv ...string) []string { return host.Argv(asUnit(argv...)...) }}
}

// places returns hosts for the members.
func (s *testbed) places(disk disk) []cluster.Place {
	var places []cluster.Place
	for i := range 3 {
		place := at(s.host(fmt.Sprintf("member-%d", i+1)))
		if disk != nil {
			place.Dir = disk(s.t)
		}
		places = append(places, place)
	}
	return places
}

// nodes returns mail hosts.
func (s *testbed) nodes(number int, disk disk) []cluster.Node {
	var nodes []cluster.Node
	for i := range number {
		id := fmt.Sprintf("mail-%d", i+1)
		host := s.host(id)
		node := cluster.Node{
			ID: id, Zone: id, Host: host.Address, Within: host.Argv,
			Services: []cluster.Service{{Name: "imap", Port: 143}, {Name: "smtp-inbound", Port: 25}},
		}
		if disk != nil {
			node.Dir = disk(s.t)
		}
		nodes = append(nodes, node)
	}
	return nodes
}

// host returns the host with a name, and creates it if necessary.
func (s *testbed) host(name string) *netns.Host {
	if s.hosts[name] == nil {
		s.hosts[name] = s.network.Host()
	}
	return s.hosts[name]
}

// wire puts proxies between all hosts and all members. It restarts the members, since
// open connections do not use the proxies.
func (s *testbed) wire() {
	s.t.Helper()
	s.proxies = &proxies{t: s.t}
	hosts := slices.Collect(maps.Values(s.hosts))
	for _, m := range s.Members {
		s.proxies.between(m.Address, hosts...)
		s.proxies.between(m.RaftAddress, hosts...)
	}
	for _, m := range s.Members {
		m.Stop()
	}
	for _, m := range s.Members {
		m.Start()
	}
	s.leader()
}

func (s *testbed) addresses() []string {
	var addresses []string
	for _, m := range s.Members {
		addresses = append(addresses, m.Address)
	}
	return addresses
}

// begin starts the load of a run.
func (s *testbed) begin() {
	s.t.Helper()
	s.load = load.Start(s.t, load.Config{Members: s.addresses(), TLS: s.tls, Nodes: slices.Sorted(maps.Keys(s.Agents))[:3]})
	s.load.Reaches(5)
}

// note adds a figure to the row of the table.
func (s *testbed) note(what string, length time.Duration) {
	s.t.Logf("%s %s", what, seconds(length))
	if s.row.Times == nil {
		s.row.Times = map[string][]time.Duration{}
	}
	s.row.Times[what] = append(s.row.Times[what], length)
}

// equal waits until every member has applied all entries that the cluster has now. It
// restarts members that have stopped, as their systemd units would.
func (s *testbed) equal() {
	s.t.Helper()
	now := s.now()
	for _, m := range s.Members {
		cluster.Until(s.t, site.Bound, m.Name+" has everything", func() error {
			if !m.Running() {
				m.Start()
			}
			status, err := s.readStatus(true, m)
			if err == nil && status.GetIndex() < now.GetIndex() {
				err = fmt.Errorf("at entry %d of %d", status.GetIndex(), now.GetIndex())
			}
			return err
		})
	}
}

// now returns the status of the cluster, from a leader.
func (s *testbed) now() (status *v1.Status) {
	s.t.Helper()
	cluster.Until(s.t, site.Bound, "the cluster answers", func() (err error) {
		status, err = s.readStatus(false, s.Members...)
		return err
	})
	return status
}

// readStatus reads the status through these members. If stale is true, the member answers from
// its own state.
func (s *testbed) readStatus(stale bool, members ...*cluster.Member) (*v1.Status, error) {
	s.t.Helper()
	var addresses []string
	for _, m := range members {
		addresses = append(addresses, m.Address)
	}
	api, err := client.New(client.Config{Members: addresses, TLS: s.tls})
	if err != nil {
		s.t.Fatal(err)
	}
	defer func() { _ = api.Close() }() // it made one call
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
	defer cancel()
	response, err := v1.NewClusterServiceClient(api).GetStatus(ctx, &v1.GetStatusRequest{Stale: stale})
	return response.GetStatus(), err
}
