package raftnode

import "github.com/hashicorp/raft"

// A former leader may have entries at the end of its log that were never committed. Raft lets a follower
// commit up to the end of its own log, and not only up to what a message has matched (hashicorp/raft#734).
// Suppose its log ends with such an entry 8, and an empty message says "after 7, commit 8". It would apply
// its own entry 8, and not the leader's. A new leader sends that message if its first entry is committed
// during a retry backoff.

// matchedCommit returns how far a follower may commit when it accepts a message.
func matchedCommit(args *raft.AppendEntriesRequest) uint64 {
	return min(args.LeaderCommitIndex, args.PrevLogEntry+uint64(len(args.Entries)))
}

// limitSentCommit makes an empty message safe for any follower. A message with entries replaces the
// follower's own entries. It keeps the leader's index, which tells the follower how far it is behind.
func limitSentCommit(args *raft.AppendEntriesRequest) {
	if len(args.Entries) == 0 {
		args.LeaderCommitIndex = matchedCommit(args)
	}
}
