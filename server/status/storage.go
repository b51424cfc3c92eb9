package status

import (
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// guessedStores returns the nodes that get the same clients, although nothing says that they have the same mailboxes.
func (t *sources) guessedStores() []*problem {
	isPlaced := func(n *v1.Node, service string) bool {
		return node.Assignment(n, service) != nil && !node.Unplaced(n, service)
	}
	return some(present(health.GuessedStores(t.f.nodes, isPlaced)), fault)
}

// mixedNames returns the names in DNS that lead to MTAs with different mailboxes.
func (t *sources) mixedNames() []*problem { return some(present(t.f.traffic.MixedNames()), fault) }
