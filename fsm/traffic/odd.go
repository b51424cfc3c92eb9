package traffic

import (
	"slices"

	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Odd returns a reason for each node whose capacity or PROXY setting is unlike that of the other
// nodes with its service and store.
func (r *Rule) Odd() (all []*v1.Reason) {
	// lead is how many more nodes of a group have an endpoint with a PROXY header than have none.
	lead := make(map[health.Group]int)
	for n, a := range health.Assigned(r.Nodes) {
		lead[health.GroupOf(n, a.GetService())] += map[bool]int{true: 1, false: -1}[takesHeader(n, a.GetService())]
	}
	var named *v1.Node
	for n, a := range health.Assigned(r.Nodes) {
		g := health.GroupOf(n, a.GetService())
		if s := r.shares[g]; uint64(n.GetCapacity()) > s.largest && n != named {
			named = n
			all = append(all, reasons.New(reasons.OddCapacity, "node", n.GetId(), "capacity", reasons.Number(n.GetCapacity()),
				"usual", reasons.Number(s.usual), "counted", reasons.Number(s.largest)))
		}
		if takes := takesHeader(n, g.Service); takes != (lead[g] > 0) {
			all = append(all, reasons.New(reasons.OddProxy, "node", n.GetId(), "service", g.Service, "needs", reasons.Flag(takes)))
		}
	}
	return all
}

func takesHeader(n *v1.Node, service string) bool {
	return slices.ContainsFunc(node.Claim(n, service).GetEndpoints(), func(e *v1.Endpoint) bool { return e.GetProxyProtocol() != 0 })
}
