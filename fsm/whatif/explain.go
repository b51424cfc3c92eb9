package whatif

import (
	"errors"
	"fmt"
	"slices"

	"roster/fsm/placement"
	"roster/fsm/poolsize"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// ErrUnknownPool means that the topology has neither a pool nor a service with this name.
var ErrUnknownPool = errors.New("there is no such pool or service")

// Answer answers a request for an explanation: of a pool's size, or of a service on a node. The error
// wraps ErrUnknownPool, or is that of [Cluster.Explain].
func (c *Cluster) Answer(r *v1.ExplainRequest) (*v1.ExplainResponse, error) {
	if r.GetPool() != "" {
		return c.explainSize(r.GetPool())
	}
	return c.Explain(r.GetService(), r.GetNode())
}

// Explain returns why a service is on a node, or why it is not; see
// placement.Explain.
func (c *Cluster) Explain(service, node string) (*v1.ExplainResponse, error) {
	answer, err := placement.Explain(c.Placement(c.Topology), service, node)
	if err != nil {
		return nil, err
	}
	for _, pool := range c.Topology.GetPools() {
		if size := poolsize.Find(c.Sizes, pool.GetName()); size != nil && slices.Contains(pool.GetServices(), service) {
			answer.Sizes = append(answer.Sizes, explainScaled(size)...)
		}
	}
	return answer, nil
}

// explainSize returns why a pool has its size, and why it cannot grow. If no pool has the name, it
// explains the pools with that service.
func (c *Cluster) explainSize(name string) (*v1.ExplainResponse, error) {
	target, err := c.place(c.Topology)
	if err != nil {
		return nil, fmt.Errorf("explain %s: %w", name, err)
	}
	answer, pools := &v1.ExplainResponse{}, c.Topology.GetPools()
	isPool := slices.ContainsFunc(pools, func(p *v1.Pool) bool { return p.GetName() == name })
	for at, pool := range pools {
		if isPool && pool.GetName() != name || !isPool && !slices.Contains(pool.GetServices(), name) {
			continue
		}
		if size := poolsize.Find(c.Sizes, pool.GetName()); size != nil {
			answer.Sizes = append(answer.Sizes, explainScaled(size)...)
		} else {
			answer.Sizes = append(answer.Sizes, reasons.New(reasons.PoolHasSize, "pool", pool.GetName(), "size", reasons.Number(target.Sizes[at].Got),
				"count", reasons.NumberOrEmpty(pool.GetCount()), "weight", reasons.NumberOrEmpty(pool.GetWeight()), "all", reasons.Flag(pool.GetAll())))
		}
		for _, short := range target.Shortages {
			if short.GetPool() == pool.GetName() {
				answer.Sizes = append(answer.Sizes, short.GetReason())
			}
		}
	}
	if len(answer.GetSizes()) == 0 {
		return nil, fmt.Errorf("explain %s: %w", name, ErrUnknownPool)
	}
	return answer, nil
}

func explainScaled(size *v1.PoolSize) []*v1.Reason {
	since := ""
	if size.GetChangeTime() != nil {
		since = reasons.Time(size.GetChangeTime().AsTime())
	}
	all := []*v1.Reason{reasons.With(reasons.New(reasons.PoolHasSize, "pool", size.GetPool(), "size", reasons.Number(size.GetSize()), "since", since), size.GetReason())}
	if size.GetLimit() != nil {
		all = append(all, size.GetLimit())
	}
	return all
}
