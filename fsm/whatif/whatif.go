// Package whatif predicts how a change would affect the services before it
// happens. It answers these questions: what applying a topology would do, what
// follows from a loss, which losses interrupt a service and how to prevent that,
// and whether nodes may stop.
//
// Begin reading with [Cluster], a hypothetical cluster. [Cluster.Plan] plans a
// topology, [Cluster.Simulate] simulates one loss, and [Cluster.Survive] examines
// all losses. [CheckStop] checks whether nodes may stop.
//
// The package makes no decisions of its own. Package placement decides which node
// serves what, and package rollout decides which moves are safe. This package
// runs both on a copy of the cluster. It must not know how commands are made or
// reach Raft, or what time it is. It keeps no state and never changes messages
// passed in, so any goroutine may call its functions.
package whatif

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/canonical"
	"roster/fsm/placement"
	"roster/fsm/rollout"
	"roster/fsm/schema"
	"roster/fsm/topology"
	"roster/internal/mail/taskreload"
	"roster/internal/node"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Cluster is a copy of a live cluster, or an invented cluster. Its methods change neither
// the Cluster nor the messages in it.
type Cluster struct {
	// Topology in force, with every default filled in; nil if none is.
	Topology *v1.Topology
	// Written is that topology without its defaults. It may be nil. Only presets read it.
	Written *v1.Topology
	// All registered nodes, in any order.
	Nodes []*v1.Node
	// Floors in force, by floor.Key.
	Floors map[string]*storev1.FloorInForce
	// Members of the Raft cluster. The caller must fill in Voter and State, which the stored
	// records do not have.
	Members []*v1.Member
	// Current time in this cluster.
	Now time.Time
	// Conditions that hold back moves under the topology in force.
	Restraints rollout.Restraints
	// The operator's order to prevent safe mode, because the silent nodes have
	// really failed; nil if none was given.
	Override *v1.SafeModeOverride
	// Revision of the topology in force; 0 if none is.
	Revision uint64
	// RolledBack is true if that revision repeats an older one.
	RolledBack bool
	// Schema is that of the cluster, so that no plan has a move that Apply refuses. 0 stands for the newest.
	Schema uint32
	// Kept returns an older topology with every default filled in, or nil if that
	// revision was not kept. Kept itself may be nil.
	Kept func(revision uint64) *v1.Topology
	// Planning index of the state that the cluster was copied from; 0 for an invented
	// cluster.
	PlanningIndex uint64
	// The slots that nodes should get back; see placement.View.
	Prefer []*v1.Slot
	// Sizes in force of the pools with `scale`, sorted by pool.
	Sizes []*v1.PoolSize
	// The regions and stores that nodes have left.
	Former []*storev1.FormerPlace
	// The stores in the order in which they joined.
	StoreOrder []string
	// The owners of users, and the epoch of the cluster.
	UserTables []*v1.UserTable
	Epoch      uint64
}

// Offline returns a cluster of nodes that topology.ParseNodes has read. All nodes
// are up, and their agents follow Roster. If from is not nil, the nodes serve
// that topology: its rollout is complete, and everything wanted is ready. The
// error wraps placement.ErrImpossible.
func Offline(nodes []*v1.Node, from *v1.Topology, now time.Time) (*Cluster, error) {
	c := &Cluster{Now: now, Nodes: make([]*v1.Node, len(nodes))}
	for i, n := range nodes {
		up := node.Copy(n)
		up.State, up.Mode, up.Generation, up.ReportedGeneration = v1.NodeState_NODE_STATE_UP, v1.AgentMode_AGENT_MODE_ACT, 1, 1
		up.StateChangeTime, up.RegisterTime = timestamppb.New(now), timestamppb.New(now)
		c.Nodes[i] = up
	}
	if from == nil {
		return c, nil
	}
	return c.Under(from)
}

// Effective returns a topology with the defaults that it would get if it were applied now.
func (c *Cluster) Effective(top *v1.Topology) *v1.Topology {
	return topology.EffectiveUnder(schema.Number(c.Schema), top)
}

// Plan returns what applying a topology would do now. If top is nil, it returns
// what is still to be done under the topology in force. The error wraps
// placement.ErrImpossible, ErrDNS, ErrMailboxes or ErrUsers.
func (c *Cluster) Plan(top *v1.Topology) (*v1.Plan, error) {
	effective := c.Topology
	if top != nil {
		effective = c.Effective(top)
	}
	if proto.Equal(effective, c.Topology) {
		effective = c.Topology
	}
	seen := c.Placement(effective)
	target, err := placement.Place(seen)
	if err != nil {
		return nil, fmt.Errorf("plan: %w", err)
	}
	plan := rollout.Plan(c.Rollout(effective, target))
	plan.Revision, plan.Basis = c.Revision, c.basis(effective)
	plan.Shortages = append(plan.Shortages, placement.Unknown(effective, c.Nodes)...)
	plan.Conflicts = placement.Conflicts(seen)
	plan, err = c.judged(plan, effective, target)
	if err == nil {
		plan.Notices = slices.Concat(plan.GetNotices(), c.scaleNotices(effective, target), c.reloads(plan))
	}
	return plan, err
}

func (c *Cluster) reloads(plan *v1.Plan) []*v1.Reason {
	return taskreload.NoticesOfMoves(c.Nodes, rollout.PlanMoves(plan))
}

// basis identifies the input of a plan. It has the planning index of the state
// that the plan was made from, and a digest of the topology. It is empty if the
// cluster is not a copy of a live one.
func (c *Cluster) basis(top *v1.Topology) string {
	if c.PlanningIndex == 0 {
		return ""
	}
	return fmt.Sprintf("%d-%s", c.PlanningIndex, digest(top))
}

// Pinned returns the planning index from a basis. ok is false if the basis is
// invalid, or belongs to a plan for another topology.
func Pinned(basis string, top *v1.Topology) (index uint64, ok bool) {
	number, of, _ := strings.Cut(basis, "-")
	index, err := strconv.ParseUint(number, 10, 64)
	return index, err == nil && index > 0 && of == digest(top)
}

// digest returns a short hash of a topology with every default filled in.
func digest(top *v1.Topology) string {
	sum := sha256.Sum256(canonical.Append(nil, topology.Effective(top).ProtoReflect()))
	return hex.EncodeToString(sum[:4])
}

// Proposed returns the plans that Roster would carry out if the policy allowed
// it, at most one for each cause, repair first. Each plan has the operator's
// decision on it. target must be the target of the topology in force.
func (c *Cluster) Proposed(target *placement.Target) []*v1.ProposedPlan {
	var plans []*v1.ProposedPlan
	for _, cause := range []v1.Cause{v1.Cause_CAUSE_REPAIR, v1.Cause_CAUSE_REBALANCE} {
		plan := rollout.Propose(c.Rollout(c.Topology, target), cause)
		if plan == nil {
			continue
		}
		plan.Plan.Basis, plan.Plan.Revision = c.basis(c.Topology), c.Revision
		if len(c.UserTables) > 0 {
			plan.Plan.Notices, _ = c.checkUsers(c.Topology, target) // it refuses only a new topology
		}
		plan.Plan.Notices = append(plan.Plan.Notices, c.reloads(plan.GetPlan())...)
		plans = append(plans, plan)
	}
	return plans
}
