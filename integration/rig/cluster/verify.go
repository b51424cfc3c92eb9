package cluster

import (
	"encoding/json"
	"fmt"
	"slices"
)

// Round has the exit code and the keys of `roster verify -o json` that tests read.
type Round struct {
	Result  `json:"-"`
	Results []struct{ Node, Service, Outcome, Obstacle string }
}

// Verify runs `roster verify` once.
func (c *Cluster) Verify(flags ...string) (Round, error) {
	c.t.Helper()
	round := Round{Result: c.CLI(append([]string{"verify", "-o", "json"}, flags...)...)}
	if err := json.Unmarshal([]byte(round.Stdout), &round); err != nil {
		return round, fmt.Errorf("%w: %s", err, round)
	}
	return round, nil
}

// Passed returns the nodes on which a service has passed, sorted.
func (r Round) Passed(service string) (nodes []string) {
	for _, one := range r.Results {
		if one.Service == service && one.Outcome == "passed" {
			nodes = append(nodes, one.Node)
		}
	}
	slices.Sort(nodes)
	return nodes
}
