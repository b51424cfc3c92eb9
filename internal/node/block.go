package node

import (
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Block is a condition in the record of a node that prevents all services from starting there.
type Block uint8

// The blocks are in the order in which they are checked.
const (
	NoBlock Block = iota
	BlockDrained
	BlockObserves
	BlockCordoned
	BlockDown
	BlockSuspect
	BlockUnconfirmed
	BlockAhead
	BlockHostFreeze
)

var blocks = [...]struct {
	// reason is its code in package reasons.
	reason string
	// ofAgent means that the agent makes no changes, not even stops.
	ofAgent bool
	applies func(*v1.Node) bool
}{
	BlockDrained:     {reason: reasons.NodeDrained, applies: HasDrain},
	BlockObserves:    {reason: reasons.NodeObserves, ofAgent: true, applies: Observes},
	BlockCordoned:    {reason: reasons.NodeCordoned, applies: func(n *v1.Node) bool { return n.GetSettings().GetCordoned() }},
	BlockDown:        {reason: reasons.NodeDown, applies: func(n *v1.Node) bool { return !Live(n) }},
	BlockSuspect:     {reason: reasons.NodeSuspect, applies: func(n *v1.Node) bool { return n.GetState() != v1.NodeState_NODE_STATE_UP }},
	BlockUnconfirmed: {reason: reasons.NodeUnconfirmed, ofAgent: true, applies: (*v1.Node).GetUnconfirmed},
	BlockAhead:       {reason: reasons.NodeAhead, ofAgent: true, applies: func(n *v1.Node) bool { return n.GetAhead() != nil }},
	BlockHostFreeze:  {reason: reasons.NodeFrozenByHost, ofAgent: true, applies: func(n *v1.Node) bool { return n.GetHostFreeze() != "" && Live(n) }},
}

// OperatorOrStateBlock returns what prevents starts on a node although its agent carries out its
// assignments: the node is drained, cordoned, down or suspect. It may be NoBlock.
func OperatorOrStateBlock(n *v1.Node) Block { return firstBlock(n, false) }

// AgentBlock returns why the agent of a node does not carry out its assignments, or NoBlock.
func AgentBlock(n *v1.Node) Block { return firstBlock(n, true) }

func firstBlock(n *v1.Node, ofAgent bool) Block {
	for b := BlockDrained; int(b) < len(blocks); b++ {
		if blocks[b].ofAgent == ofAgent && b.Applies(n) {
			return b
		}
	}
	return NoBlock
}

// Applies reports whether a node has the condition. b must not be NoBlock.
func (b Block) Applies(n *v1.Node) bool { return blocks[b].applies(n) }

// Code returns the code of its reason.
func (b Block) Code() string { return blocks[b].reason }

// Reason says that a node has the condition.
func (b Block) Reason(n *v1.Node) *v1.Reason {
	r := reasons.New(b.Code(), "node", n.GetId())
	if b == BlockHostFreeze {
		return reasons.With(r, reasons.Quote(n.GetHostFreeze()))
	}
	return r
}
