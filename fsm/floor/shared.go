package floor

import (
	"slices"

	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/hostport"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Server is a service at an address that several nodes claim. The usual cause is a copied
// agent config, whose probes test the original host. Roster cannot know which node really
// has the address. So the nodes count as one, and the loss of any of them loses the server.
type Server struct {
	Service string
	// Address is the first endpoint that two of the nodes were found to share.
	Address string
	Nodes   []*v1.Node
}

// Reason names the nodes and the address.
func (s *Server) Reason() *v1.Reason {
	ids := slice.Map(s.Nodes, (*v1.Node).GetId)
	return reasons.New(reasons.SameEndpoint, "nodes", reasons.List(ids), "service", s.Service, "address", s.Address)
}

// Ready returns the nodes on which the service is ready.
func (s *Server) Ready() []*v1.Node {
	return slices.DeleteFunc(slices.Clone(s.Nodes), func(n *v1.Node) bool { return !node.CountsForFloor(n, s.Service) })
}

// Shared has the servers that several nodes claim. It is empty if all agents are configured
// correctly.
type Shared []*Server

// FindShared returns the servers that several nodes claim. It ignores nodes that are down, since
// another host may have taken over the address. Nodes are one server if they share any
// endpoint of a service, directly or through other nodes. Apply uses it since schema 2, so a
// change of its result needs a new schema.
func FindShared(nodes []*v1.Node) Shared {
	type endpoint struct{ service, address string }
	type instance struct {
		node    *v1.Node
		service string
	}
	first, serverOf := map[endpoint]*v1.Node{}, map[instance]*Server{}
	var all Shared
	for _, n := range onSharedHosts(nodes) {
		for _, claim := range n.GetClaims().GetServices() {
			service := claim.GetName()
			for _, e := range claim.GetEndpoints() {
				host := hostport.Machine(e.GetHost())
				at := endpoint{service, hostport.Join(host, e.GetPort())}
				other := first[at]
				if other == nil {
					first[at] = n
				}
				if host == "" || other == nil || other == n {
					continue
				}
				server := serverOf[instance{other, service}]
				if server == nil {
					server = &Server{Service: service, Address: at.address, Nodes: []*v1.Node{other}}
					serverOf[instance{other, service}], all = server, append(all, server)
				}
				joining := []*v1.Node{n}
				if own := serverOf[instance{n, service}]; own == server {
					continue
				} else if own != nil {
					joining, own.Nodes = own.Nodes, nil
				}
				for _, n := range joining {
					serverOf[instance{n, service}], server.Nodes = server, append(server.Nodes, n)
				}
			}
		}
	}
	return slices.DeleteFunc(all, func(s *Server) bool { return len(s.Nodes) == 0 })
}

// onSharedHosts returns the nodes that are not down and name a host that another such node
// names too. This is much faster than a comparison of all endpoints, and usually finds none.
func onSharedHosts(nodes []*v1.Node) (found []*v1.Node) {
	first, shares := map[string]*v1.Node{}, map[*v1.Node]bool{}
	var hostless *v1.NodeClaims // simulations share equal claims
	for _, n := range nodes {
		if n.GetState() == v1.NodeState_NODE_STATE_DOWN || n.GetClaims() == hostless {
			continue
		}
		last, named := "", false
		for _, claim := range n.GetClaims().GetServices() {
			for _, e := range claim.GetEndpoints() {
				if e.GetHost() == last {
					continue
				}
				last, named = e.GetHost(), true
				switch host := hostport.Machine(last); {
				case host == "" || first[host] == n:
				case first[host] == nil:
					first[host] = n
				default:
					shares[first[host]], shares[n] = true, true
				}
			}
		}
		if !named {
			hostless = n.GetClaims()
		}
	}
	if len(shares) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(n *v1.Node) bool { return !shares[n] })
}

// CountOnce changes counts of ready nodes, so that each shared server counts once. It counts
// for a part of the nodes only if all its ready nodes are in that part.
func (sh Shared) CountOnce(counts map[string]uint32, parts Parts) {
	for _, server := range sh {
		ready, counted := server.Ready(), map[string]uint32{}
		for _, n := range ready {
			for _, key := range parts.Keys(n, server.Service) {
				counted[key]++
			}
		}
		for key, times := range counted {
			if int(times) == len(ready) {
				times--
			}
			if counts[key] -= times; counts[key] == 0 {
				delete(counts, key)
			}
		}
	}
}

// CountServers is like Count, but nodes that share a server count once.
func CountServers(nodes []*v1.Node, floors map[string]*storev1.FloorInForce) map[string]uint32 {
	counts := Count(nodes, floors)
	if shared := FindShared(nodes); len(shared) > 0 {
		shared.CountOnce(counts, PartsAmong(floors))
	}
	return counts
}
