package rpc

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/internal/slice"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"

	"roster/fsm"
	"roster/server/trust/auth"
)

// change is a set of changes that a watcher of node records gets at once.
type change struct {
	// The change covers the log entries in the range (after, index].
	after, index, epoch uint64
	state               *fsm.State
	nodes               []*v1.Node
	removed             []string
	// first marks the first change of a watch, which is sent even if it is empty. reset
	// means that the watcher must discard all earlier records.
	first, reset bool
}

// maxWatchBytes bounds a message of a watch. A watcher that does not read keeps one
// message in this member's memory, and there may be many such watchers. For a message
// above 32 KiB, gRPC allocates a buffer of a whole MiB.
const maxWatchBytes = 30 << 10

// parts splits a change into messages of limited size. Only the last part has the new
// index. So a watcher that disconnects between two parts receives all parts again.
func (c change) parts() []change {
	var parts []change
	for {
		count := countFitting(c.nodes)
		if count == len(c.nodes) {
			return append(parts, c)
		}
		part := c
		part.index, part.nodes, part.removed = c.after, c.nodes[:count], nil
		parts = append(parts, part)
		c.nodes, c.reset, c.first = c.nodes[count:], false, false
	}
}

// countFitting returns how many of the first records fit into one message of a watch. It is
// at least one, even if that record is too large.
func countFitting(nodes []*v1.Node) int {
	size := 0
	for i, n := range nodes {
		if size += proto.Size(n); size > maxWatchBytes && i > 0 {
			return i
		}
	}
	return len(nodes)
}

// watchNodes calls send with the changes since index after, and then with each new
// change, until ctx ends or send fails. It sends a reset and all nodes if the watcher's
// epoch differs from the cluster's. It does the same if epoch is 0 and after is beyond
// this member's index. An agent receives only its own node.
func watchNodes(ctx context.Context, machine *fsm.Machine, after, epoch uint64, send func(change) error) error {
	return watchNodesAnd(ctx, machine, after, epoch, func(*fsm.State) []*v1.Node { return nil }, send)
}

// watchNodesAnd is like watchNodes, and also sends the nodes that more returns for each state.
func watchNodesAnd(ctx context.Context, machine *fsm.Machine, after, epoch uint64, more func(*fsm.State) []*v1.Node, send func(change) error) error {
	own, limited := auth.NodeOf(ctx)
	if err := waitForCluster(ctx, machine); err != nil {
		return err
	}
	first := true
	for state := range machine.States(ctx) {
		c := change{state: state, index: state.Index(), epoch: state.Cluster().GetEpoch(), first: first}
		ahead := first && after > c.index
		if epoch != 0 && epoch != c.epoch || ahead && epoch == 0 {
			after, ahead, c.reset = 0, false, true
		}
		if !ahead { // if the watcher is ahead, wait until this member catches up
			c.after = after
			c.nodes, c.removed = changes(state, after, more(state), own, limited)
			if first || c.reset || len(c.nodes)+len(c.removed) > 0 {
				for _, part := range c.parts() {
					if err := send(part); err != nil {
						return err
					}
				}
			}
			first, after, epoch = false, c.index, c.epoch
		}
	}
	return ctx.Err()
}

// waitForCluster waits until the state has the cluster record. A member's state is empty
// just after startup, and a watcher must not mistake that for an empty cluster.
func waitForCluster(ctx context.Context, machine *fsm.Machine) error {
	for state := range machine.States(ctx) {
		if state.Cluster() != nil {
			return nil
		}
	}
	return ctx.Err()
}

// changes returns the nodes that were changed or removed after an index, and the nodes in more. If
// limited is set, only the caller's own node counts.
func changes(state *fsm.State, after uint64, more []*v1.Node, own string, limited bool) (nodes []*v1.Node, removed []string) {
	changed, gone := state.ChangedNodes(after)
	visible := func(id string) bool { return !limited || id == own }
	more = slice.Filter(more, func(n *v1.Node) bool { return n.GetIndex() <= after })
	nodes = slice.Filter(slices.Concat(changed, more), func(n *v1.Node) bool { return visible(n.GetId()) })
	return nodes, slice.Filter(slice.Map(gone, (*storev1.RemovedNode).GetId), visible)
}
