// Package draft creates a topology file from the services that nodes already
// serve. It has one pool for each set of services, and the pool names its nodes
// one by one. It knows the API's messages and the file format, and must not
// know any connection. It is pure; all functions are safe for concurrent use.
// Begin reading at Options.From.
package draft

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"roster/fsm/placement"
	"roster/fsm/topology"
	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

// ErrNothing means that no node serves any service.
var ErrNothing = errors.New("no node observes a service that answers")

// set has the nodes that serve the same services.
type set struct {
	services, nodes []string
}

// From returns a topology file that matches the running services. It is for clusters
// that have no topology yet. Nodes without a service are not in any pool.
func (o Options) From(name string, status *v1.Status, nodes []*v1.Node) ([]byte, error) {
	nodes = slices.SortedStableFunc(slices.Values(nodes), func(a, b *v1.Node) int { return placement.Compare(a.GetId(), b.GetId()) })
	sets := map[string]*set{}
	remarks := o.Warnings(nodes)
	for _, n := range nodes {
		services := o.withoutTasks(n, serves(n))
		if len(services) == 0 {
			continue
		}
		pool := topology.PoolName(services)
		if sets[pool] == nil {
			sets[pool] = &set{services: services}
		}
		sets[pool].nodes = append(sets[pool].nodes, n.GetId())
	}
	if len(sets) == 0 {
		return nil, ErrNothing
	}
	t := &v1.Topology{Cluster: status.GetCluster(), Name: name}
	ready := map[string]int{}
	for _, pool := range slices.Sorted(maps.Keys(sets)) {
		s := sets[pool]
		p := &v1.Pool{
			Name: shortName(s.services, t.GetPools()), Services: s.services, Nodes: CompressIDs(s.nodes), Size: &v1.Pool_Count{Count: uint32(len(s.nodes))},
		}
		p.Users = groupingOf(p, s.nodes, nodes)
		t.Pools = append(t.Pools, p)
		for _, service := range s.services {
			ready[service] += len(s.nodes)
		}
	}
	for _, service := range slices.Sorted(maps.Keys(ready)) {
		if entry := o.entry(service, nodes); entry != nil {
			t.Services = append(t.Services, entry)
		}
	}
	t.Pools = o.addTaskPools(t.GetPools(), nodes)
	if len(t.GetPools()) > len(sets) {
		remarks = append(remarks, "The shared pools take effect after `roster node activate` and `roster maintenance run`.")
	} else if o.Tasks {
		remarks = append(remarks, "No node with a shared store lists housekeeping, indexing or push, so they have no pools.")
	}
	return write(t, ready, remarks), nil
}

// serves returns the services that are assigned to a node. If its agent
// observes, members assign the services that answer there, and the node keeps
// them when its agent begins to act. A service counts whatever its health.
func serves(n *v1.Node) []string {
	services := health.RunsUnassigned(n)
	for _, a := range n.GetAssignments() {
		if a.GetWanted() == v1.Wanted_WANTED_SERVING {
			services = append(services, a.GetService())
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(services)))
}

// write returns the topology file with comments.
func write(t *v1.Topology, ready map[string]int, remarks []string) []byte {
	var b strings.Builder
	comment := func(format string, a ...any) { b.WriteString("# " + fmt.Sprintf(format, a...) + "\n") }
	comment("What the nodes serve already. Applying it moves nothing.")
	comment("Pools name their nodes one by one; once Roster acts, `where` and a size do better.")
	b.WriteString("#\n")
	comment("A floor is the fewest ready nodes that a service may have: 1 each, unless you")
	comment("raise it under `services:`, as {name: imap, floor: 2}. Ready now:")
	for _, service := range slices.Sorted(maps.Keys(ready)) {
		comment("  %s %d", service, ready[service])
	}
	if len(remarks) > 0 {
		b.WriteString("#\n")
	}
	for _, remark := range remarks {
		comment("%s", remark)
	}
	b.Write(topology.Format(t))
	return []byte(b.String())
}
