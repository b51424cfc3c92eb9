package eligible

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// chooseStores chooses the store from which a pool serves each of its services. After each
// choice, only nodes that reach the chosen store take part in the next one. So at least
// one node can reach all chosen stores.
func (r *Rules) chooseStores(p *Pool, nodes []*v1.Node) []string {
	stores := make([]string, len(r.Services))
	if !slices.ContainsFunc(p.Services, (*Service).HasStores) {
		for _, s := range p.Services {
			stores[s.Number] = strings.Join(s.stores, "")
		}
		return stores
	}
	withoutStorage := slices.DeleteFunc(slices.Clone(p.lasting), func(c Code) bool { return c == DataElsewhere || c == OtherStore })
	voters := make([]storeVoter, len(nodes))
	for i, n := range nodes {
		runs := make([]bool, len(r.Services))
		for _, s := range p.Services {
			runs[s.Number] = node.Claim(n, s.GetName()) != nil
		}
		voters[i] = storeVoter{n, r.first(Ask{Node: &Node{Node: n, Runs: runs}, Pool: p}, withoutStorage...) == Yes}
	}
	for _, s := range p.Services {
		chosen := majorityStore(p, s, voters)
		stores[s.Number] = chosen
		voters = slices.DeleteFunc(voters, func(n storeVoter) bool {
			store := node.Store(n.Node, s.GetName())
			return chosen != "" && store != "" && store != chosen
		})
	}
	return stores
}

// storeVoter is a node that takes part in the choice of a store. fits reports whether it
// could be a member of the pool if storage did not matter.
type storeVoter struct {
	*v1.Node
	fits bool
}

// majorityStore returns the most common store in the first of these groups that names a
// store: the pool's members; its stand-ins, if a node with their shared store fits the pool; nodes
// that fit and already have the service; nodes that fit; nodes that have the service; all nodes.
// In a tie, the first store by name wins.
func majorityStore(p *Pool, s *Service, voters []storeVoter) string {
	service := s.GetName()
	hasFittingNode := map[string]bool{}
	for _, n := range voters {
		if n.fits {
			hasFittingNode[node.Store(n.Node, service)] = true
		}
	}
	count := [...]map[string]int{{}, {}, {}, {}, {}, {}}
	for _, n := range voters {
		store, a := node.Store(n.Node, service), node.Assignment(n.Node, service)
		if store == "" {
			continue
		}
		inPool := a != nil && a.GetPool() == p.GetName()
		member := inPool && !a.GetStandIn()
		standsIn := inPool && store != node.Local && hasFittingNode[store]
		placed := a != nil && !node.Unplaced(n.Node, service)
		serves := placed || health.HasMailboxes(n.Node, service)
		for at, votes := range [...]bool{member, standsIn, n.fits && serves, n.fits, serves, true} {
			if votes {
				count[at][store]++
			}
		}
	}
	for _, votes := range count {
		if len(votes) > 0 {
			return slices.MinFunc(slices.Collect(maps.Keys(votes)), func(a, b string) int {
				return cmp.Or(cmp.Compare(votes[b], votes[a]), cmp.Compare(a, b))
			})
		}
	}
	return ""
}
