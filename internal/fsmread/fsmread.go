// Package fsmread lets Roster's own packages read the parts of a state that package fsm does not export.
// An exported method would have to stay for ever. It must not know the type of the state.
package fsmread

import v1 "roster/proto/roster/v1"

// Verifiers returns what each verifier has reported in an *fsm.State, sorted by name. Package fsm sets it.
var Verifiers func(state any) []*v1.Verifier

// The rules of Apply for the queues in a maintenance. Package fsm sets them.
var (
	// ReadyForWork reports whether a node is drained, apart from the mail that a maintenance keeps.
	ReadyForWork func(*v1.Node) bool
	// MailHoldsWork reports whether the drain of a node waits for mail that is not kept.
	MailHoldsWork func(*v1.Node) bool
	// QueueMayLeave reports whether a move of a daemon's queue may begin now.
	QueueMayLeave func(n *v1.Node, daemon string) bool
	// TakesQueueUnattended reports whether a maintenance may choose a node as the target of that move.
	TakesQueueUnattended func(_ *v1.Topology, from *v1.Node, daemon string, to *v1.Node) bool
)
