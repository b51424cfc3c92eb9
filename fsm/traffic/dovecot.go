package traffic

import (
	"cmp"
	"slices"
	"time"

	"roster/fsm/eligible"
	"roster/fsm/schema"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// A Dovecot that Roster only observes may run beside another one on the same files. Roster cannot stop it,
// but sends it no clients until the store has groups of users. Nodes that served before the upgrade to schema 6
// keep their clients.

// nodeOfStore is the id of a node, and the name of a store.
type nodeOfStore struct{ node, store string }

// furtherDovecots returns the nodes that get no clients for a store, because other nodes open its mailboxes.
func furtherDovecots(c Cluster) map[nodeOfStore]bool {
	if isUpgrading := c.Schema != 0 && c.Schema < schema.Sixth; isUpgrading {
		return nil // the state does not say yet which nodes served before
	}
	openers := health.OpenersWithoutGroups(c.Nodes)
	if len(openers) == 0 {
		return nil
	}
	further, asked := map[nodeOfStore]bool{}, eligible.AskedGroupings(c.Topology, c.Nodes)
	for store, nodes := range openers {
		// A topology with `users` gives its further nodes clients only once the groups have begun.
		serving := slice.Filter(nodes, func(n *v1.Node) bool {
			return keepsStore(n, store) || !usergroup.On(asked[store]) && eligible.Established(c.Topology, n, store)
		})
		if len(serving) == 0 {
			serving = longestServing(nodes, store)
		}
		for _, n := range nodes {
			if !slices.Contains(serving, n) && len(health.Openers{store: serving}.Rivals(n, store)) > 0 {
				further[nodeOfStore{n.GetId(), store}] = true
			}
		}
	}
	return further
}

// keepsStore reports whether a node opened a store before the upgrade.
func keepsStore(n *v1.Node, store string) bool {
	return slices.ContainsFunc(n.GetKeptServices(), func(service string) bool { return health.OpenedStore(n, service) == store })
}

// longestServing returns the node whose Dovecot has served a store for the longest time, if there is one.
// So the choice stays when another node comes or goes. It also stays while that node is sick or silent, since
// its mailboxes may be open. A Dovecot that has stopped loses its assignments, and so its place.
func longestServing(nodes []*v1.Node, store string) []*v1.Node {
	var first *v1.Node
	var since time.Time
	for n, a := range health.Assigned(nodes) {
		claim, began := node.Claim(n, a.GetService()), a.GetChangeTime().AsTime()
		isEarlier := first == nil || cmp.Or(began.Compare(since), cmp.Compare(n.GetId(), first.GetId())) < 0
		if claim.GetStorage() == store && health.IsDovecot(n, claim) && isEarlier {
			first, since = n, began
		}
	}
	if first == nil {
		return nil
	}
	return []*v1.Node{first}
}

// isLeftOut reports whether a service on a node gets no clients, whatever its health. Balancers do not
// learn of it, since its agent would tell them that it is ready.
func (r *Rule) isLeftOut(n *v1.Node, service string) bool {
	if node.Unplaced(n, service) {
		return true
	}
	return len(r.further) > 0 && r.further[nodeOfStore{n.GetId(), health.OpenedStore(n, service)}]
}
