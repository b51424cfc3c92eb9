package idle

import (
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/nameserver"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/integration/rig/testmail"
)

// way is how clients reach the nodes.
type way struct {
	needs func(testing.TB)
	// topology has the further keys that it needs.
	topology   string
	hasWeights bool
	// start returns a function that says where the next client connects.
	start func(*testing.T, *site.Site) func() (string, error)
}

var ways = map[string]way{
	"HAProxy": {needs: require.HAProxy, hasWeights: true, start: startHAProxy},
	"nginx":   {needs: require.Nginx, hasWeights: true, start: startNginx, topology: "policy: {drain_delay: 10s}\n"},
	"DNS": {
		needs: require.NameServers, start: startDNS,
		topology: "policy: {drain_delay: 15s}\ndns: {zone: " + nameserver.Zone + ", ttl: 5s}\n",
	},
}

func throughBalancer() (string, error) { return public, nil }

func startHAProxy(t *testing.T, s *site.Site) func() (string, error) {
	status, err := s.Status()
	must(t, err)
	proxy, serving := haproxy.Follow(t, s.Background, haproxy.AsRendered, haproxy.NoHeader, "--bind", netns.Hub), status.Services["imap"].Nodes
	proxy.Await("imap", serving...)
	proxy.AwaitFullWeight("imap", serving...)
	return throughBalancer
}

func startNginx(t *testing.T, s *site.Site) func() (string, error) {
	file := filepath.Join(s.Dir, "nginx.conf")
	nginx := fmt.Sprintf("nginx -e %s -g 'pid %s;' -c ", filepath.Join(s.Dir, "nginx.log"), filepath.Join(s.Dir, "nginx.pid"))
	s.Background("render", "endpoint", "render", "--format", "nginx", "--bind", netns.Hub, haproxy.NoHeader,
		"--out", file, "--watch", "--check", nginx+"{file} -t", "--reload", nginx+file+" -s reload || "+nginx+file)
	cluster.Until(t, bound, "nginx serves", func() error { return testmail.Visit(public, "ann") })
	return throughBalancer
}

// startDNS starts BIND and Unbound. A client takes any address of the name.
func startDNS(t *testing.T, s *site.Site) func() (string, error) {
	nameserver.Start(t, s.Cluster)
	resolve := func() (string, error) {
		all, err := nameserver.Lookup(nameserver.Resolver, "imap")
		if err != nil {
			return "", err
		}
		return net.JoinHostPort(all[rand.N(len(all))], "143"), nil
	}
	cluster.Until(t, bound, "the name has addresses", func() error {
		_, err := resolve()
		return err
	})
	return resolve
}
