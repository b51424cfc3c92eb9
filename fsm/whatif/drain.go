package whatif

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	v1 "roster/proto/roster/v1"
)

// WithDrains returns the cluster right after an operator has drained some nodes, and undrained
// others. The error wraps ErrUnknownNode.
func (c *Cluster) WithDrains(drain, undrain []string) (*Cluster, error) {
	if len(drain)+len(undrain) == 0 {
		return c, nil
	}
	named, drained := map[string]bool{}, map[string]bool{}
	for at, id := range slices.Concat(drain, undrain) {
		named[id], drained[id] = true, at < len(drain)
	}
	then := c.editNodes(named, func(n *v1.Node) {
		if n.Settings = proto.CloneOf(n.GetSettings()); n.Settings == nil {
			n.Settings = &v1.NodeSettings{}
		}
		if n.Settings.Drain = nil; drained[n.GetId()] {
			n.Settings.Drain = &v1.NodeDrain{CreateTime: timestamppb.New(c.Now), AllowStop: new(false)}
		}
		delete(drained, n.GetId())
	})
	for _, id := range slices.Concat(drain, undrain) {
		if _, unknown := drained[id]; unknown {
			return nil, fmt.Errorf("plan a drain of %.80q: %w", id, ErrUnknownNode)
		}
	}
	then.Sizes = c.sizesForOrder(c.Topology)
	if !c.Restraints.Open || len(c.Restraints.Ordered) > 0 {
		then.Restraints.Ordered = slices.Concat(c.Restraints.Ordered, drain, undrain)
	}
	then.Restraints.Open, then.PlanningIndex = true, 0 // no apply may rely on this plan
	return then, nil
}
