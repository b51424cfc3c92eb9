package health

import (
	"cmp"
	"maps"
	"slices"

	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Dovecot corrupts a mailbox on shared files if two hosts open it, even for a delivery. So without groups
// of users, only one node may open the mailboxes of a store. The exception is nodes behind the operator's
// own proxy.

// OpenedStore returns the shared store whose mailboxes a service opens through the Dovecot of its node,
// or "". That is a service of Dovecot, or one of an MTA that delivers to it.
func OpenedStore(n *v1.Node, service string) string {
	own := node.Claim(n, service)
	store := cmp.Or(own.GetDeliversTo(), own.GetStorage())
	switch {
	case store == "" || store == node.Local:
		return ""
	case IsDovecot(n, own), own.GetDeliversTo() != "" && dovecotOf(n, store) != nil:
		return store
	}
	return ""
}

// dovecotOf returns a service of the Dovecot that has a store on a node, or nil.
func dovecotOf(n *v1.Node, store string) *v1.ServiceClaim {
	for _, c := range n.GetClaims().GetServices() {
		if c.GetStorage() == store && IsDovecot(n, c) {
			return c
		}
	}
	return nil
}

// HasUserProxy reports whether the config of a node says that a proxy keeps each user of a store on one node.
func HasUserProxy(n *v1.Node, store string) bool { return dovecotOf(n, store).GetUserProxy() }

// Openers has, for some shared stores of Dovecot, the nodes that may have their mailboxes open.
type Openers map[string][]*v1.Node

// OpenersWithoutGroups returns the openers of the stores whose groups are off. A node that is down counts,
// since its host may still run.
func OpenersWithoutGroups(nodes []*v1.Node) Openers {
	all := OpenersAmong(nodes, func(n *v1.Node, service string) bool {
		return node.Assignment(n, service) != nil || node.StillRuns(n, service) || node.Exists(node.Report(n, service))
	})
	if len(all) > 0 {
		for store := range Groupings(nodes) {
			delete(all, store)
		}
	}
	return all
}

// OpenersAmong returns the nodes for which runs is true with a service that opens a store. The result has
// an entry, which may be empty, for each store on which some Dovecot lacks `user_proxy`.
func OpenersAmong(nodes []*v1.Node, runs func(n *v1.Node, service string) bool) Openers {
	all, lacksProxy := Openers{}, map[string]bool{}
	for _, n := range nodes {
		for _, c := range n.GetClaims().GetServices() {
			store := OpenedStore(n, c.GetName())
			if store == "" {
				continue
			}
			lacksProxy[store] = lacksProxy[store] || !HasUserProxy(n, store)
			known := all[store]
			isListed := len(known) > 0 && known[len(known)-1] == n
			if !isListed && runs(n, c.GetName()) {
				known = append(known, n)
			}
			all[store] = known
		}
	}
	maps.DeleteFunc(all, func(store string, _ []*v1.Node) bool { return !lacksProxy[store] })
	return all
}

// Rivals returns the other openers that could open a mailbox of a store at the same time as n.
func (all Openers) Rivals(n *v1.Node, store string) []*v1.Node {
	return slice.Filter(all[store], func(other *v1.Node) bool {
		bothHaveProxy := HasUserProxy(n, store) && HasUserProxy(other, store)
		return other.GetId() != n.GetId() && !bothHaveProxy
	})
}

// Mixes returns the fault of a store if two of its openers can open one mailbox, or nil.
func (all Openers) Mixes(store string) *v1.Reason {
	if len(all[store]) < 2 {
		return nil
	}
	lacking := slice.Filter(all[store], func(n *v1.Node) bool { return !HasUserProxy(n, store) })
	if len(lacking) == 0 {
		return nil
	}
	return reasons.New(reasons.UsersMixed, "store", store, "nodes", reasons.List(slice.Map(lacking, (*v1.Node).GetId)))
}

// Stores returns the names of the stores, sorted.
func (all Openers) Stores() []string { return slices.Sorted(maps.Keys(all)) }
