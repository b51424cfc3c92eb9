package health

import (
	"maps"
	"slices"

	traits "roster/internal/mail/service"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// LacksStorage reports whether a service has real mailboxes on a node, and its agent does not say where.
// Only a config from an earlier release can be like that. The driver builtin and the nodes of a file have no mail.
func LacksStorage(n *v1.Node, service string) bool {
	driver := node.Claim(n, service).GetDriver()
	isReal := driver != "" && driver != "builtin"
	return isReal && node.Store(n, service) == "" && traits.Of(service).HasMailboxes()
}

// GuessedStores returns a fault for the nodes that lack `storage` for a service that another node has too.
// Users may then find other mail at each login. serves chooses the nodes of a service. Without such nodes,
// the result is nil.
func GuessedStores(nodes []*v1.Node, serves func(n *v1.Node, service string) bool) *v1.Reason {
	lacking := map[string][]*v1.Node{}
	for _, n := range nodes {
		for _, c := range n.GetClaims().GetServices() {
			if LacksStorage(n, c.GetName()) && serves(n, c.GetName()) {
				lacking[c.GetName()] = append(lacking[c.GetName()], n)
			}
		}
	}
	maps.DeleteFunc(lacking, func(service string, _ []*v1.Node) bool {
		return len(slice.Filter(nodes, func(n *v1.Node) bool { return serves(n, service) })) < 2
	})
	if len(lacking) == 0 {
		return nil
	}
	ids := slice.Map(slices.Concat(slices.Collect(maps.Values(lacking))...), (*v1.Node).GetId)
	slices.Sort(ids)
	return reasons.New(reasons.StorageMissing, "nodes", reasons.List(slices.Compact(ids)), "services", reasons.List(slices.Sorted(maps.Keys(lacking))))
}
