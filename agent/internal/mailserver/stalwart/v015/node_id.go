package v015

import (
	"context"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"roster/agent/internal/mailserver/stalwart/admin"
	"roster/agent/internal/mailserver/stalwart/local"
)

// nodeKeys is the prefix of keys in the database that all nodes share. Each key belongs
// to one node. Its value is the node's cluster.node-id and the time when the node
// claimed that id. The earliest claim wins.
const nodeKeys = "roster-nodes"

// NodeTakenError means that another node already has the node id in this node's
// config.
type NodeTakenError struct{ id, by, file string }

func (e *NodeTakenError) Error() string {
	return fmt.Sprintf("cluster.node-id %s in %s belongs to node %s: write another number from 1 to %d there, since two nodes with one number lose each other's messages",
		e.id, e.file, e.by, maxNodeID)
}

// IsUsedBy reports whether a process of the driver runs with that id. Otherwise, only the config has it.
func (e *NodeTakenError) IsUsedBy(p local.Process) bool {
	id, _ := strconv.Atoi(p.Environment(nodeVariable))
	return strconv.Itoa(id%(maxNodeID+1)) == e.id
}

// ClaimNode returns NodeTakenError if another node claimed the same id first.
func (v *Series) ClaimNode(ctx context.Context, c admin.Client) error {
	a := api{c}
	source, err := v.source()
	if err != nil {
		return err
	}
	id, mine := source["cluster.node-id"], nodeKeys+"."+v.Spec.Node
	all, err := a.settings(ctx, url.Values{"prefixes": {nodeKeys}})
	claimed := func() bool { return strings.HasPrefix(all[mine], id+" ") }
	find := func() *NodeTakenError {
		for key, claim := range all {
			if key != mine && strings.HasPrefix(claim, id+" ") && (!claimed() || claim+key < all[mine]+mine) {
				return &NodeTakenError{id, strings.TrimPrefix(key, nodeKeys+"."), v.Config.GetConfig()}
			}
		}
		return nil
	}
	if err == nil && !claimed() && find() == nil {
		since := time.Now().UTC().Format(time.RFC3339)
		if err = a.insert(ctx, nodeKeys, [][2]string{{v.Spec.Node, id + " " + since}}); err == nil {
			// If two nodes write at the same time, at least one of them now
			// reads both claims.
			all, err = a.settings(ctx, url.Values{"prefixes": {nodeKeys}})
		}
	}
	if err != nil {
		return err
	}
	taken := find()
	v.taken.Store(taken)
	if taken != nil {
		return taken
	}
	return nil
}

// nodeTaken returns an error if the last ClaimNode found that id belongs to another node.
func (v *Series) nodeTaken(id string) error {
	if taken := v.taken.Load(); taken != nil && taken.id == id {
		return taken
	}
	return nil
}
