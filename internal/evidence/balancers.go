package evidence

import (
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// unusableServers returns the verdicts of a balancer's renderer. The rule is in internal/render.
func (r Reports) unusableServers(balancer *v1.Renderer) (all List) {
	for _, u := range balancer.GetUnusable() {
		for _, id := range u.GetNodes() {
			if !contradicts(r.Node(id), u.GetService(), balancer.GetReportTime().AsTime()) {
				continue
			}
			why := reasons.New(reasons.BalancerCannotUse, "name", balancer.GetName(), "services", u.GetService(), "nodes", id)
			all = append(all, Item{
				Key:  keyOf("balancer", balancer.GetName(), u.GetService(), id),
				Node: id,
				Why:  reasons.With(why, reasons.Quote(u.GetError())),
			})
		}
	}
	return all
}
