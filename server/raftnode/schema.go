package raftnode

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"roster/fsm"
)

// ErrMaxSchema refuses or stops a member whose MaxSchema is below the cluster's schema.
var ErrMaxSchema = errors.New("--max-schema is below the cluster's schema")

// schema returns the schema that the leader writes. The state machine raises it when every
// member allows a newer one.
func (n *Node) schema() uint32 {
	return cmp.Or(n.cfg.Machine.State().Cluster().GetSchema(), n.cfg.MaxSchema)
}

// checkMaxSchema returns an error if a state has a newer schema than this member allows. The
// member could read it, but its operator would wrongly expect to be able to go back.
func (n *Node) checkMaxSchema(state *fsm.State) error {
	if schema := state.Cluster().GetSchema(); schema > n.cfg.MaxSchema {
		return fmt.Errorf("%w: it is %d, the cluster has schema %d, and a schema cannot be lowered; fix: start the member without --max-schema",
			ErrMaxSchema, n.cfg.MaxSchema, schema)
	}
	return nil
}

// checkStoredSchema is checkMaxSchema for the data directory, before the member runs. Raft
// applies the log only when it has found a leader, so the log is replayed here.
func (n *Node) checkStoredSchema() error {
	if n.cfg.MaxSchema == fsm.Schema {
		return nil
	}
	stored := fsm.New()
	// Run reports files that cannot be read.
	_ = catchPanic(func() error { _, err := replay(stored, n.log, n.snapshots); return err })
	return n.checkMaxSchema(stored.State())
}

// watchSchema is checkMaxSchema for a member that learns of a newer schema from the leader.
func (n *Node) watchSchema(ctx context.Context) error {
	if n.cfg.MaxSchema == fsm.Schema {
		return nil
	}
	for state := range n.cfg.Machine.States(ctx) {
		if err := n.checkMaxSchema(state); err != nil {
			return err
		}
	}
	return nil
}
