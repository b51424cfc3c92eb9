package placement

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"roster/fsm/eligible"
	"roster/fsm/floor"
	v1 "roster/proto/roster/v1"
)

// ErrImpossible is wrapped by every error of Place. No set of nodes could ever fill such
// a topology.
var ErrImpossible = errors.New("no nodes can ever fill this topology")

// cluster is a view in compact form: pools, nodes and services are numbers. It never
// changes during a placement.
type cluster struct {
	top *v1.Topology
	// Exclusive pools come first, in the order of the file. Shared pools follow, by
	// priority.
	pools     []poolFacts
	exclusive int   // the number of exclusive pools
	fileOrder []int // the numbers of the pools, in the order of the file
	nodes     []nodeFacts
	rules     *eligible.Rules     // the conditions under which a service may start on a node
	services  []*eligible.Service // by number; only services that pools name
	numbers   map[string]int      // by name of a service
	byName    map[string]int      // by name of a pool
	poolsWith [][]int             // by service: the pools that have it
	floors    []serviceFloors     // by service: the floors in force
	shared    floor.Shared
	now       time.Time
	orderHeld bool // see View
	// refusals has, by pool and then node, why the node may not be a member of the pool.
	refusals [][]eligible.Code
	// prefer is View.Prefer by pool, then node id. It is nil if that is empty.
	prefer []map[string]bool
}

func newCluster(v View) (*cluster, error) {
	c := &cluster{top: v.Topology, now: v.Now, orderHeld: v.OrderHeld}
	pools, fileOrder, exclusive := inOrder(v.Topology.GetPools())
	c.fileOrder, c.exclusive = fileOrder, exclusive
	rules, err := eligible.New(v.Topology, pools, v.Nodes, v.Now, v.Frozen)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrImpossible, err)
	}
	c.rules, c.services, c.numbers = rules, rules.Services, rules.Numbers
	for _, s := range c.services {
		slices.SortFunc(s.MailboxNodes, Compare)
	}
	if c.pools, c.byName, err = readPools(rules.Pools); err != nil {
		return nil, err
	}
	c.poolsWith, c.prefer = c.poolsByService(), c.preferred(v.Prefer)
	if c.nodes, err = c.readNodes(v.Nodes); err != nil {
		return nil, err
	}
	c.shared = floor.FindShared(c.records())
	c.floors = c.readFloors(v.Floors, v.Parts)
	c.findRefusals()
	c.sizeScaled(v.Sizes)
	return c, nil
}

// inOrder returns the pools in the order in which a cluster numbers them. fileOrder has the
// number of each pool in the order of the file.
func inOrder(file []*v1.Pool) (pools []*v1.Pool, fileOrder []int, exclusive int) {
	order := indexes(len(file))
	slices.SortStableFunc(order, func(a, b int) int {
		x, y := file[a], file[b]
		if x.GetShared() && y.GetShared() {
			return cmp.Compare(y.GetPriority(), x.GetPriority())
		}
		return falseFirst(x.GetShared(), y.GetShared())
	})
	fileOrder = make([]int, len(file))
	for k, at := range order {
		pools = append(pools, file[at])
		fileOrder[at] = k
		if !file[at].GetShared() {
			exclusive++
		}
	}
	return pools, fileOrder, exclusive
}
