package gate

import (
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"roster/agent/daemon"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

// Ports of the services, on each node and on HAProxy.
var ports = map[string]int{"imap": 143, "jmap": 443, "smtp": 25}

// A model maps each service to the nodes that serve it.
type model map[string][]string

// Four nodes behind HAProxy change between models. New services open first, and
// the others close after HAProxy has noticed that. No client may get an error.
func TestNoClientOfHAProxyNoticesAChangeOfModel(t *testing.T) {
	require.Long(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	names := []string{"n1", "n2", "n3", "n4"}
	nodes := make(map[string]node)
	for _, name := range names {
		nodes[name] = newNode(t, network)
	}
	var services []haproxy.Service
	for service, port := range ports {
		servers := make(map[string]string)
		for name, n := range nodes {
			servers[name] = net.JoinHostPort(n.client.Address, strconv.Itoa(port))
		}
		services = append(services, haproxy.Service{Name: service, Address: at(port), Servers: servers})
	}
	unified := model{"imap": names, "jmap": names, "smtp": names}
	paired := model{"imap": {"n1", "n2"}, "jmap": {"n1", "n2"}, "smtp": {"n3", "n4"}}
	specific := model{"imap": {"n4"}, "jmap": {"n3", "n2"}, "smtp": {"n1"}}

	proxy := haproxy.Start(t, services...)
	now := unified
	apply := func(m model) {
		for name, n := range nodes {
			n.serve(m, name)
		}
		for service, servers := range m {
			proxy.Await(service, servers...)
		}
	}
	apply(now)
	var idle []session
	for service, port := range ports {
		for range 4 {
			conn, err := net.Dial("tcp", at(port))
			if err != nil {
				t.Fatalf("%s: %v", service, err)
			}
			t.Cleanup(func() { _ = conn.Close() })
			idle = append(idle, session{host{T: t}, conn})
		}
	}
	stop := clients(t)
	for _, next := range []model{specific, paired, unified, paired, specific, unified} {
		both := make(model)
		for service := range ports {
			both[service] = slices.Compact(slices.Sorted(slices.Values(slices.Concat(now[service], next[service]))))
		}
		apply(both)
		apply(next)
		now = next
	}
	t.Logf("%d operations", stop())
	for _, s := range idle {
		s.lives()
	}
}

// node is a mail host with one daemon for all services.
type node struct {
	host
	daemon daemon.Driver
}

func newNode(t *testing.T, network *netns.Network) node {
	h := newHost(t, network)
	specs := make([]*v1.ServiceClaim, 0, len(ports))
	for _, name := range slices.Sorted(maps.Keys(ports)) {
		specs = append(specs, service(name, net.JoinHostPort(h.client.Address, strconv.Itoa(ports[name]))))
	}
	d, _ := h.daemon(Open(h.dir, []string{"mail"}), "mail", specs...)
	return node{h, d}
}

// serve changes the node's services to those of a model. It closes services
// like a drain does, so that their sessions continue.
func (n node) serve(m model, name string) {
	n.Helper()
	want := make(daemon.Set)
	for service, servers := range m {
		want[service] = daemon.Closed
		if slices.Contains(servers, name) {
			want[service] = daemon.Open
		}
	}
	if err := n.client.Do(func() error { return n.daemon.Set(n.Context(), want) }); err != nil {
		n.Fatal(err)
	}
}

// clients connects to every service repeatedly. stop returns the number of
// connections, and fails the test if one got no answer.
func clients(t *testing.T) (stop func() int64) {
	var done atomic.Bool
	var operations atomic.Int64
	var running sync.WaitGroup
	for service, port := range ports {
		running.Go(func() {
			for ; !done.Load(); operations.Add(1) {
				if err := once(port); err != nil {
					t.Errorf("%s: %v", service, err)
				}
			}
		})
	}
	return func() int64 {
		done.Store(true)
		running.Wait()
		return operations.Load()
	}
}

func once(port int) error {
	conn, err := net.Dial("tcp", at(port))
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	if _, err := fmt.Fprint(conn, "x"); err != nil {
		return err
	}
	_, err = io.ReadFull(conn, make([]byte, 1))
	return err
}
