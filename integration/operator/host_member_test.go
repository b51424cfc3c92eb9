package operator

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
)

// The first member's name is 127.0.1.1 on its own host, and all programs have https_proxy.
// A second member starts later, beside an agent.
func TestMembersAreReachedDirectlyAndCountedOnTheirHosts(t *testing.T) {
	require.Long(t)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	const name = "ctl-a.lab.test"
	a, b, dir := network.Host(), network.Host(), t.TempDir()
	hostsFile := func(address string) string {
		path := filepath.Join(dir, address)
		if err := os.WriteFile(path, []byte("127.0.0.1 localhost\n"+address+" "+name+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	// The mounts of this process are its own, like its network.
	if err := syscall.Mount(hostsFile(a.Address), "/etc/hosts", "", syscall.MS_BIND, ""); err != nil {
		t.Fatal(err)
	}
	own := hostsFile("127.0.1.1")
	onA := func(argv ...string) []string {
		return a.Argv(append([]string{"unshare", "--mount", "sh", "-c", `mount --bind "$0" /etc/hosts && exec "$@"`, own}, argv...)...)
	}
	for _, variable := range []string{"https_proxy", "HTTPS_PROXY"} {
		t.Setenv(variable, "http://"+net.JoinHostPort(netns.Hub, "3128")) // nothing listens there
	}
	t.Setenv("no_proxy", "")
	t.Setenv("NO_PROXY", "")

	c := cluster.New(t, cluster.Options{Members: 1, Places: []cluster.Place{{Host: name, Within: onA}}})
	nodeA, nodeB := cluster.Builtin(t, "node-a", "", "", "imap"), cluster.Builtin(t, "node-b", "", "", "imap")
	nodeA.Host, nodeA.Within, nodeB.Host, nodeB.Within = a.Address, onA, b.Address, b.Argv
	c.StartAgents(site.Bound, nodeA, nodeB)
	counts := func(node string, want ...string) {
		t.Helper()
		cluster.Until(t, site.Bound, "the members on the host of "+node, func() error {
			var answer struct{ Members []string }
			if err := c.JSON(&answer, "node", "ok-to-stop", node); !slices.Equal(answer.Members, want) { // no is exit code 2
				return fmt.Errorf("they are %v: %w", answer.Members, err)
			}
			return nil
		})
	}
	counts("node-a", "member-1")
	counts("node-b")

	later := c.Moved(c.NewMember("member-2", c.Members[0]), filepath.Join(dir, "member-2"), cluster.Place{Host: b.Address, Within: b.Argv})
	c.Join(later).OK(t)
	later.Start()
	counts("node-b", "member-2")
	cluster.Until(t, site.Bound, "a drain through the second member names it", func() error {
		drain := cluster.Run(t, append(c.UserFlags(), "node", "drain", "node-b", "--member", later.Address)...)
		if drain.Code != 0 || !strings.Contains(drain.Stdout, "member-2") {
			return fmt.Errorf("%s", drain)
		}
		return nil
	})
}
