// Package eligible decides whether a service may start on a node, and explains why not.
//
// Placement uses it for members, stand-ins and floors. Rollout, what-if and status use
// only the conditions that depend on one node's record. The answer is a [Code];
// [Rules.Explain] adds the arguments. Each condition is one entry in conditions.go, and
// package reasons has its text. The order of the codes matters: those before Drained also
// reduce the size of pools.
//
// Apply does not use this package. The conditions that it also checks are frozen in
// internal/node. [OperatorOrStateBlocks] and [AgentBlocks] return them as codes.
//
// The package must not know which nodes were chosen, or how many a pool needs. It is
// pure: it takes the time as an argument and changes no message. Begin reading at
// [Rules.Start].
package eligible

import (
	"roster/fsm/poolsize"
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Ask is a question about one node. If Pool is set, it asks whether all services of the
// pool may start there, as a member or as a stand-in for a whole member. Otherwise it
// asks whether Service alone may start there, as a stand-in.
type Ask struct {
	Node    *Node
	Pool    *Pool
	Service *Service // only without Pool
	// MayNotStandIn is true if the node would be a stand-in, and one of its pools does not
	// allow it to stand in elsewhere.
	MayNotStandIn bool
	// IgnoreBackoff is true if an earlier failure on the node must not delay the start.
	IgnoreBackoff bool
}

// Start returns the condition that prevents the services from starting on the node, or
// Yes. If there are several, it returns the one that lasts longest.
func (r *Rules) Start(a Ask) Code {
	if code := r.Fits(a); code != Yes {
		return code
	}
	return r.Now(a)
}

// Fits checks the conditions that last: topology, labels, claims and mailboxes. Start
// checks them first.
func (r *Rules) Fits(a Ask) Code { return r.first(a, a.lasting()...) }

// Now checks the conditions that can end without a change of the topology: the state of
// the node, freezes and failures. Start checks them after Fits.
func (r *Rules) Now(a Ask) Code {
	if a.Node.blocked != Yes {
		return a.Node.blocked
	}
	for code := Frozen; code < FailsHere; code++ {
		if conditions[code].ofNode(r, a) {
			return code
		}
	}
	return r.Failed(a)
}

// Failed returns FailsHere if one of the services fails on the node now, FailedLately if
// it is in retry backoff there, one of the later codes, or Yes.
func (r *Rules) Failed(a Ask) Code {
	if !a.Node.failed {
		return Yes
	}
	return r.first(a, FailsHere, FailedLately, MayNotSend, NoUserGuard, SecondDovecot, StorageMissing, DeliversElsewhere)
}

// SendingBlocks returns the failed check for which a service must not start on a node, or nil. It
// never concerns a service that the node has.
func SendingBlocks(n *v1.Node, service string, senders health.Senders) *v1.SenderFault {
	if fault := senders.Refused(n); fault != nil && health.BeginsToSend(n, service) {
		return fault
	}
	return nil
}

// OnNode returns the condition in a node's record that prevents all services from
// starting there, or Yes.
func OnNode(n *v1.Node) Code {
	for code := Drained; code < Frozen; code++ {
		if conditions[code].ofRecord(n) {
			return code
		}
	}
	return Yes
}

// OperatorOrStateBlocks returns the condition that prevents services from starting on a node although
// its agent carries out its assignments: the node is drained, cordoned, down or suspect.
// It returns Yes if there is none.
func OperatorOrStateBlocks(n *v1.Node) Code { return codeOf(node.OperatorOrStateBlock(n)) }

// AgentBlocks returns why the agent of a node does not carry out its assignments, or Yes if
// it does.
func AgentBlocks(n *v1.Node) Code { return codeOf(node.AgentBlock(n)) }

// Selects returns a function that reports whether `nodes`, `exclude` and `where` of a valid pool
// accept a node.
func Selects(p *v1.Pool) func(n *v1.Node) bool { return poolsize.Selects(p) }
