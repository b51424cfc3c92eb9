// Package scale decides the sizes of the pools with `scale`: figures, sizes and the time go in,
// and new sizes with their reasons come out. The leader and the replay of `roster simulate` both
// call [Scaler.Decide].
//
// A pool's size follows its total load divided by its target. demand.go adds up the figures, and
// history.go remembers them. decision.go shrinks pools, and grow.go shares the nodes among those
// that grow. limit.go says why a pool lacks nodes. Package whatif says which sizes keep floors,
// stores and `survives`.
//
// The package is pure: it must not know a clock, Raft, or where figures come from.
package scale

import (
	"fmt"
	"time"

	"roster/fsm/whatif"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Every is the time between two decisions.
const Every = 5 * time.Second

// Input is what one decision needs.
type Input struct {
	Now time.Time
	// Topology is the effective topology, and Sizes has the record of each pool with `scale`.
	Topology *v1.Topology
	Sizes    []*v1.PoolSize
	// Demands has the load of these pools, in the order of Sizes.
	Demands []Demand
	// Keeps says why no pool may give up a node now; nil if they may.
	Keeps *v1.Reason
	// Reserve means that no pool shrinks for its low load. Pools may still take nodes from each other.
	Reserve bool
	// Cluster returns the cluster with this topology and these sizes. Emptiest returns the nodes of a
	// pool, those with the fewest sessions first. Their results are used until Version changes.
	Cluster  func() *whatif.Cluster
	Emptiest func(pool string) []string
	Version  [2]int64
}

// Scaler remembers the recent load of the pools. Its zero value has no history, and so shrinks no
// pool at first. One goroutine may use it at a time.
type Scaler struct {
	histories map[string]*history
	trials    *trials
}

// Decide notes the load, and returns the records that must change. Call it each [Every]. The error
// wraps placement.ErrImpossible.
func (s *Scaler) Decide(in Input) ([]*v1.PoolSize, error) {
	if s.trials == nil || s.trials.version != in.Version {
		resizer, err := in.Cluster().Resizer()
		if err != nil {
			return nil, fmt.Errorf("decide the sizes: %w", err)
		}
		s.trials = &trials{version: in.Version, resizer: resizer, tried: map[string]whatif.Resized{}, ranked: map[string][]string{}}
		s.forgetOthers(in.Sizes)
	}
	automatic := in.Topology.GetPolicy().GetRebalance() == v1.Automation_AUTOMATION_AUTO
	pools := make([]pool, len(in.Sizes))
	for k, record := range in.Sizes {
		rule := slice.Find(in.Topology.GetPools(), (*v1.Pool).GetName, record.GetPool())
		h := s.histories[record.GetPool()].follow(rule)
		s.histories[record.GetPool()] = h
		h.add(in.Now, record.GetSize(), rule.GetScale().GetTarget(), in.Demands[k])
		pools[k] = pool{Pool: rule, record: record, history: h, placed: s.trials.resizer.Now.Pools[record.GetPool()], automatic: automatic}
	}
	// While an order is open, moves need no approval. So growth that needs one must wait.
	frozen := in.Keeps != nil && !automatic
	changed := decide(pools, in.Keeps, in.Reserve, func(sizes []uint32) whatif.Resized {
		if frozen {
			return whatif.Resized{Takes: true}
		}
		return s.trials.try(in, sizes)
	})
	for _, record := range changed {
		old := slice.Find(in.Sizes, (*v1.PoolSize).GetPool, record.GetPool())
		record.Emptiest = s.trials.emptiest(in, old, record.GetSize())
	}
	return changed, nil
}

func (s *Scaler) forgetOthers(sizes []*v1.PoolSize) {
	kept := make(map[string]*history, len(sizes))
	for _, record := range sizes {
		kept[record.GetPool()] = s.histories[record.GetPool()]
	}
	s.histories = kept
}

// trials remembers the placements for other sizes. A cluster that is too small asks for the same
// ones at each decision.
type trials struct {
	version [2]int64
	resizer *whatif.Resizer
	tried   map[string]whatif.Resized
	ranked  map[string][]string
}

func (t *trials) try(in Input, sizes []uint32) whatif.Resized {
	key := fmt.Sprint(sizes)
	result, known := t.tried[key]
	if !known {
		records := make([]*v1.PoolSize, len(sizes))
		for k, old := range in.Sizes {
			records[k] = &v1.PoolSize{Pool: old.GetPool(), Size: sizes[k], Emptiest: t.emptiest(in, old, sizes[k])}
		}
		result = t.resizer.Try(records)
		t.tried[key] = result
	}
	return result
}

// spareRanks is how many more nodes are ranked than leave. They leave instead if `spread` or a
// floor needs one of the emptiest.
const spareRanks = 8

// emptiest returns PoolSize.emptiest for a new size.
func (t *trials) emptiest(in Input, old *v1.PoolSize, size uint32) []string {
	switch {
	case size == old.GetSize():
		return old.GetEmptiest()
	case size > old.GetSize() || in.Emptiest == nil:
		return nil
	}
	ranked, known := t.ranked[old.GetPool()]
	if !known {
		ranked = in.Emptiest(old.GetPool())
		t.ranked[old.GetPool()] = ranked
	}
	return ranked[:min(len(ranked), max(0, len(ranked)-int(size))+spareRanks)]
}
