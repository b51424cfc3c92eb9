package topology

import (
	"embed"
	"fmt"
	"slices"

	v1 "roster/proto/roster/v1"
)

//go:embed examples/*.yaml
var examples embed.FS

// Examples lists the names of the embedded topologies.
func Examples() []string {
	return []string{"unified", "service-specific", "weighted", "paired", "geographic", "mixed"}
}

// Example returns an embedded topology file by name.
func Example(name string) ([]byte, bool) {
	if slices.Contains(Examples(), name) {
		src, err := examples.ReadFile("examples/" + name + ".yaml")
		return src, err == nil
	}
	return nil, false
}

// ExampleNodes returns the embedded nodes that the examples are written for.
func ExampleNodes() []byte {
	src, _ := examples.ReadFile("examples/nodes.yaml") // embedded, so it cannot fail
	return src
}

// MaxSampleNodes is the maximum number of nodes that SampleNodes returns.
const MaxSampleNodes = maxNodes

// SampleNodes returns n invented nodes, node-1 to node-n, that can run every known
// service. They are in three regions with two zones each, in the same
// proportion as the ten example nodes. With n = 10, they are exactly the
// example nodes. The nodes of the third region have the label egress. n must be
// 1 to MaxSampleNodes.
func SampleNodes(n int) []*v1.Node {
	// order has the region of each node, and repeats after ten nodes. With this order, seven
	// nodes are enough to give every pool of the geographic model a node.
	order := [10]int{0, 1, 2, 0, 1, 2, 2, 0, 1, 2}
	var sizes [3]int
	for k := range n {
		sizes[order[k%len(order)]]++
	}
	nodes := make([]*v1.Node, 0, n)
	for r, size := range sizes {
		region := string(rune('a' + r))
		for k := range size {
			zone := region + "1"
			if k >= (size+1)/2 {
				zone = region + "2"
			}
			claims := &v1.NodeClaims{Region: region, Zone: zone, Capacity: defaultCapacity}
			if r == 2 {
				claims.Labels = map[string]string{"egress": "yes"}
			}
			for _, name := range KnownServices() {
				claims.Services = append(claims.Services, &v1.ServiceClaim{Name: name, ChangeMode: v1.ChangeMode_CHANGE_MODE_LIVE})
			}
			nodes = append(nodes, newNode(fmt.Sprintf("node-%d", len(nodes)+1), claims))
		}
	}
	return nodes
}
