// Package contact owns the rule that says whether a member is in contact with its leader. Agents and
// watches leave a member that is not. The package must not know them.
package contact

import (
	"time"

	"roster/server/raftnode"
	"roster/server/reach"
)

// WithLeader reports whether a member hears the leader and also reaches its API port. If only one
// direction works, the member's state may be old, and the leader learns nothing about its agents.
func WithLeader(self string, raft *raftnode.Node, table *reach.Table) bool {
	leader, _ := raft.Leader()
	_, unreached := table.Of(self, time.Now())[leader]
	return raft.HearsLeader() && !unreached
}
