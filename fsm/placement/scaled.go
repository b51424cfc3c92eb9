package placement

import (
	"google.golang.org/protobuf/proto"

	"roster/fsm/eligible"
	"roster/fsm/poolsize"
	v1 "roster/proto/roster/v1"
)

// emptiestRanks is how many costs tell the emptiest nodes of a pool apart. Each one is a class of
// nodes for the solver.
const emptiestRanks = 9

// sizeScaled gives each pool with `scale` a count, so that no later stage needs to know that kind
// of size. The count is the size in force, as far as the counts and minimums of all pools leave
// room for it. Nodes that are down or drained count, so neither shrinks such a pool.
func (c *cluster) sizeScaled(sizes []*v1.PoolSize) {
	counts := map[int]*v1.Pool_Count{}
	for k := range c.pools {
		if p := &c.pools[k]; p.GetScale() != nil {
			counts[k] = &v1.Pool_Count{Count: poolsize.Within(c.top, p.Pool, 0)}
			p.scale, p.Pool = p.GetScale(), proto.CloneOf(p.Pool)
			p.Size, p.Min = counts[k], proto.Uint32(1)
		}
	}
	if len(counts) == 0 {
		return
	}
	m := c.matching(func(r eligible.Code) bool { return countsForSize(r) || r == eligible.Drained })
	order := c.fillOrder()
	for _, k := range order {
		m.Grow(k, max(c.pools[k].least(), int(c.pools[k].GetCount())))
	}
	for _, k := range order {
		p := &c.pools[k]
		record := poolsize.Find(sizes, p.GetName())
		if p.scale == nil || record == nil {
			continue
		}
		m.Grow(k, int(min(record.GetSize(), p.scale.GetMax())))
		counts[k].Count = max(counts[k].Count, uint32(m.Got[k]))
		for at, id := range record.GetEmptiest() {
			if p.leaves == nil {
				p.leaves = map[string]int{}
			}
			p.leaves[id] = min(len(record.GetEmptiest())-at, emptiestRanks)
		}
	}
}

// hadFewSessions returns a cost for the nodes that had the fewest sessions when pool k shrank.
func hadFewSessions(x *choice, i, k int) int64 { return int64(x.pools[k].leaves[x.nodes[i].GetId()]) }
