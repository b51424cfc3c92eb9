package planner

import (
	"roster/fsm/compare"
	"roster/fsm/whatif"
	v1 "roster/proto/roster/v1"
)

// CompareModels is the entry to [compare.Models] for members and for the command line.
func CompareModels(c *whatif.Cluster, r *v1.CompareModelsRequest, figures map[string][]*v1.Figure, stop func() bool) (*v1.CompareModelsResponse, error) {
	return compare.Models(c, r, figures, stop)
}
