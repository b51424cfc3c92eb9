package whatif

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/fsm/floor"
	"roster/fsm/placement"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// compact returns a cluster in which each loss has the same consequences, and is faster to
// simulate. Each simulation reads all records many times, and most of that time is spent
// waiting for memory. So the copy has the nodes in the order in which placement reads them,
// and equal claims and reports are stored once.
//
// The copy leaves out what would make all records differ, and no rule reads: the node id in
// an assignment, and all claims but the services. A node
// that shares no server has no endpoints, since a loss cannot make nodes share one.
func (c *Cluster) compact() *Cluster {
	compacted := *c
	compacted.Nodes = slices.Clone(c.Nodes)
	slices.SortFunc(compacted.Nodes, func(a, b *v1.Node) int { return placement.Compare(a.GetId(), b.GetId()) })
	servers := serversByNode(floor.FindShared(c.Nodes))
	claims, reports, assignments := interned[*v1.NodeClaims]{}, interned[*v1.ServiceReport]{}, interned[*v1.Assignment]{}
	records, names := make([]v1.Node, len(c.Nodes)), map[string]string{}
	for i, old := range compacted.Nodes {
		n, rest := &records[i], node.Copy(old)
		rest.Claims, rest.Reports, rest.Assignments = nil, nil, nil
		proto.Merge(n, rest)
		n.Id = strings.Clone(n.GetId())
		for _, name := range []*string{&n.Region, &n.Zone} {
			*name = cmp.Or(names[*name], *name)
			names[*name] = *name
		}
		if n.Claims = old.GetClaims(); n.Claims != nil && len(servers[n.GetId()]) == 0 {
			n.Claims = claims.get(commonClaims(n.Claims))
		}
		for _, r := range old.GetReports() {
			n.Reports = append(n.Reports, reports.get(r))
		}
		for _, a := range old.GetAssignments() {
			a = node.CopyAssignment(a)
			a.Node = ""
			n.Assignments = append(n.Assignments, assignments.get(a))
		}
		compacted.Nodes[i] = n
	}
	return &compacted
}

// commonClaims returns claims without the parts that differ between similar nodes.
func commonClaims(claims *v1.NodeClaims) *v1.NodeClaims {
	claims = &v1.NodeClaims{Services: claims.GetServices()}
	if !slices.ContainsFunc(claims.GetServices(), func(c *v1.ServiceClaim) bool { return len(c.GetEndpoints()) > 0 }) {
		return claims
	}
	claims = proto.CloneOf(claims)
	for _, c := range claims.GetServices() {
		c.Endpoints = nil
	}
	return claims
}

// interned has one message for each content.
type interned[M proto.Message] map[string]M

// get returns the first message that it was given with the content of m.
func (all interned[M]) get(m M) M {
	content, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return m
	}
	if first, known := all[string(content)]; known {
		return first
	}
	all[string(content)] = m
	return m
}
