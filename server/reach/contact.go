package reach

import (
	"time"

	"roster/server/raftnode"
)

// InContactWithLeader reports whether a member hears the leader and also reaches its API port. If only one
// direction works, the member's state may be old, and the leader learns nothing about its agents. Agents
// and watches leave such a member.
func InContactWithLeader(self string, raft *raftnode.Node, table *Table) bool {
	leader, _ := raft.Leader()
	_, unreached := table.Of(self, time.Now())[leader]
	return raft.HearsLeader() && !unreached
}
