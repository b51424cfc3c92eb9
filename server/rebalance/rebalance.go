// Package rebalance owns the exported names of the leader's control loop, whose code is in
// server/internal/leader. It must not know anything else.
package rebalance

import "roster/server/internal/leader"

type (
	// Loop is the leader's control loop.
	Loop = leader.Loop
	// Config is the configuration of a Loop.
	Config = leader.Config
	// Proposer writes the loop's commands to the Raft log.
	Proposer = leader.Proposer
	// Timings override the topology's policy where they are not 0.
	Timings = leader.Timings
)

// New returns a loop. It starts nothing.
func New(cfg Config) *Loop { return leader.New(cfg) }
