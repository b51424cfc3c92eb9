// Package idle looks at what IMAP sessions in IDLE see when their nodes drain, and when their pool
// scales. Members, agents, Dovecot and HAProxy are real processes, and each node has its own
// network namespace.
package idle

import (
	"path/filepath"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/daemons"
	"roster/integration/rig/netns"
	filev1 "roster/proto/roster/file/v1"
)

// bound is the longest wait for anything that should happen soon.
const bound = 2 * time.Minute

func TestMain(m *testing.M) { cluster.Main(m) }

// dovecotNode returns a node with a real Dovecot. change adapts its entry in the agent's config.
func dovecotNode(t *testing.T, c *cluster.Cluster, network *netns.Network, id string, change func(*filev1.DaemonConfig, *daemons.Instance, *netns.Host)) cluster.Node {
	host := network.Host()
	t.Cleanup(host.Crash)
	dovecot, err := daemons.Dovecot(filepath.Join(c.Dir, id), id, host.Address, 143)
	if err != nil {
		t.Fatal(err)
	}
	config := dovecot.Config()
	config.Storage = "nfs-1"
	change(config, dovecot, host)
	return cluster.Node{ID: id, Zone: id, Host: host.Address, Within: host.Argv, Daemons: []*filev1.DaemonConfig{config}}
}
