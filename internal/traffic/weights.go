package traffic

import v1 "roster/proto/roster/v1"

// Weights returns a node's share of new clients by service, in percent of that of the largest
// node with the same service and store. It leaves out weights of 100.
func (c Counts) Weights(n *v1.Node) (weights map[string]uint32) {
	for _, a := range n.GetAssignments() {
		if largest := c[groupOf(n, a.GetService())].largest; n.GetCapacity() < largest {
			if weights == nil {
				weights = make(map[string]uint32)
			}
			weights[a.GetService()] = max(1, 100*n.GetCapacity()/largest)
		}
	}
	return weights
}
