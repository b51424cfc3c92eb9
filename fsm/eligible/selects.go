package eligible

import (
	"roster/fsm/location"
	v1 "roster/proto/roster/v1"
)

// Selects returns a function that reports whether `nodes`, `exclude` and `where` of a valid pool
// accept a node.
func Selects(p *v1.Pool) func(n *v1.Node) bool {
	listed, _ := ids(p, "nodes", p.GetNodes()) // the pool is valid
	excluded, _ := ids(p, "exclude", p.GetExclude())
	return func(n *v1.Node) bool {
		return (listed == nil || listed[n.GetId()]) && !excluded[n.GetId()] && location.Matches(n, p.GetWhere())
	}
}
