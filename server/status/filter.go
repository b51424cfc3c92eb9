package status

import (
	"roster/fsm/eligible"
	v1 "roster/proto/roster/v1"
)

func isDown(n *v1.Node) bool { return n.GetState() == v1.NodeState_NODE_STATE_DOWN && !isRenamed(n) }

func isFrozen(n *v1.Node) bool { return n.GetHostFreeze() != "" }

func isAhead(n *v1.Node) bool { return n.GetAhead() != nil }

// isRenamed reports whether a record is only the old name of a host.
func isRenamed(n *v1.Node) bool { return n.GetRenamedTo() != "" }

func isDrained(n *v1.Node) bool { return n.GetSettings().GetDrain() != nil }

// isCordoned reports whether the operator cordoned a node without draining it. Drained
// nodes are reported separately.
func isCordoned(n *v1.Node) bool { return n.GetSettings().GetCordoned() && !isDrained(n) }

// ignoresSet reports whether a node's agent does not follow its set, although it
// should.
func ignoresSet(n *v1.Node) bool {
	code := eligible.AgentBlocks(n)
	return code != eligible.Yes && code != eligible.Observes
}
