package site

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/daemons"
	"roster/integration/rig/netns"
)

// Enter runs the test again in its own network, and starts members there, as On does.
// In the first process it returns nil, and the test must return.
func Enter(t *testing.T, options cluster.Options) *Site {
	t.Helper()
	network, inside := netns.Enter(t)
	if !inside {
		return nil
	}
	return On(t, network, options)
}

// On starts members at netns.Hub, for a test that is in its own network already.
func On(t *testing.T, network *netns.Network, options cluster.Options) *Site {
	t.Helper()
	options.Host = netns.Hub
	s := New(t, options)
	s.Network = network
	return s
}

// OwnAuthority returns the options of a site as the manual makes it: one member, which agents join with a token.
func OwnAuthority() cluster.Options { return cluster.Options{Members: 1, Validity: 24 * time.Hour} }

// AddHost adds a host, and returns a node that runs there and has no services yet. All processes of
// the host end with the test.
func (s *Site) AddHost(id string) cluster.Node {
	s.t.Helper()
	host := s.Network.Host()
	s.t.Cleanup(host.Crash)
	s.Hosts[id] = host
	return cluster.Node{ID: id, Host: host.Address, Within: host.Argv}
}

// AddDovecot is like AddHost. The node has its own zone, and its only daemon is a Dovecot at port 143.
func (s *Site) AddDovecot(id string) (cluster.Node, *daemons.Instance) {
	s.t.Helper()
	node := s.AddHost(id)
	dovecot, err := daemons.Dovecot(filepath.Join(s.Dir, id), id, node.Host, 143)
	if err != nil {
		s.t.Fatal(err)
	}
	node.Zone, node.Daemons = id, append(node.Daemons, dovecot.Config())
	return node, dovecot
}

// Exec runs a program beside the test, and returns its output. It must succeed.
func Exec(t testing.TB, argv ...string) string {
	t.Helper()
	out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(argv, " "), err, out)
	}
	return string(out)
}
