// Package idle looks at what IMAP sessions in IDLE see when their nodes drain, and when their pool
// scales. Members, agents, Dovecot and HAProxy are real processes, and each node has its own
// network namespace.
package idle

import (
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/site"
)

// bound is the longest wait for anything that should happen soon.
const bound = 2 * time.Minute

func TestMain(m *testing.M) { cluster.Main(m) }

// gatedDovecot returns a node with a real Dovecot, whose gate refuses new sessions in a drain.
func gatedDovecot(s *site.Site, id string) cluster.Node {
	node, _ := s.AddDovecot(id)
	node.Daemons[0].Process.Apply = nil
	return node
}
