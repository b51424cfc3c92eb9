package health

import (
	"iter"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Group names a service with its mailboxes. The nodes of a group can take each other's clients.
type Group struct {
	// Store is empty if it is unknown. Node is set if the mailboxes are on that node's disk.
	Service, Store, Node string
}

// GroupOf returns the group of a service on a node.
func GroupOf(n *v1.Node, service string) Group {
	return GroupAt(n.GetId(), service, node.Store(n, service))
}

// GroupAt returns the group of a service on a node with a store.
func GroupAt(id, service, store string) Group {
	if store != node.Local {
		id = ""
	}
	return Group{service, store, id}
}

// MayBeIn reports whether the nodes of another group may reach the mailboxes of g.
func (g Group) MayBeIn(other Group) bool {
	if g.Node != "" {
		return g == other
	}
	return g.Service == other.Service && node.MayBeSameStore(g.Store, other.Store)
}

// MayBeOn reports whether a node may reach the mailboxes of g.
func (g Group) MayBeOn(n *v1.Node) bool { return g.MayBeIn(GroupOf(n, g.Service)) }

// Assigned yields each service that should serve, with its node. These nodes are the peers of their groups.
func Assigned(nodes []*v1.Node) iter.Seq2[*v1.Node, *v1.Assignment] {
	return func(yield func(*v1.Node, *v1.Assignment) bool) {
		for _, n := range nodes {
			for _, a := range n.GetAssignments() {
				if isPeer(n, a) && !yield(n, a) {
					return
				}
			}
		}
	}
}

func isPeer(n *v1.Node, a *v1.Assignment) bool {
	lostSlot := !node.Live(n) && a.GetStandIn()
	return a.GetWanted() == v1.Wanted_WANTED_SERVING && !lostSlot && !node.Unplaced(n, a.GetService())
}
