package stalwart

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"roster/agent/daemon"
)

// nodeKeys is the prefix of keys in the database that all nodes share. Each key belongs
// to one node. Its value is the node's cluster.node-id and the time when the node
// claimed that id. The earliest claim wins.
const nodeKeys = "roster-nodes"

// nodeTakenError means that another node already has the node id in this node's
// config.
type nodeTakenError struct{ id, by, file string }

func (e *nodeTakenError) Error() string {
	return fmt.Sprintf("cluster.node-id %s in %s belongs to node %s: write another number from 1 to %d there, since two nodes with one number lose each other's messages",
		e.id, e.file, e.by, maxNodeID)
}

// claimNode claims the configured cluster.node-id, and stops the process if it runs with
// another node's id. In two cases the process keeps running, and Observe reports the
// conflict: the driver did not start the process, or the conflicting id is only in the
// config and not in use yet.
func (d *Driver) claimNode(ctx context.Context) error {
	if !d.facts.SharedStore {
		return nil
	}
	if p := d.currentProcess(ctx); !p.ours() {
		_ = d.version.claimNode(ctx, d.api(p)) // the process may have no management API
		return nil
	}
	if !d.awaitAPI(ctx) {
		return nil
	}
	p := d.currentProcess(ctx)
	err := d.version.claimNode(ctx, d.api(p))
	if taken := (*nodeTakenError)(nil); errors.As(err, &taken) {
		if id, _ := strconv.Atoi(p.Environment(nodeVariable)); strconv.Itoa(id%(maxNodeID+1)) != taken.id {
			return nil
		}
		return errors.Join(err, d.process.Set(ctx, daemon.Set{}))
	}
	return err
}

// claimNode returns nodeTakenError if another node claimed the same id first.
func (v v015) claimNode(ctx context.Context, a api) error {
	source, err := v.source()
	if err != nil {
		return err
	}
	id, mine := source["cluster.node-id"], nodeKeys+"."+v.spec.Node
	all, err := a.settings(ctx, url.Values{"prefixes": {nodeKeys}})
	claimed := func() bool { return strings.HasPrefix(all[mine], id+" ") }
	find := func() *nodeTakenError {
		for key, claim := range all {
			if key != mine && strings.HasPrefix(claim, id+" ") && (!claimed() || claim+key < all[mine]+mine) {
				return &nodeTakenError{id, strings.TrimPrefix(key, nodeKeys+"."), v.config.GetConfig()}
			}
		}
		return nil
	}
	if err == nil && !claimed() && find() == nil {
		since := time.Now().UTC().Format(time.RFC3339)
		if err = a.insert(ctx, nodeKeys, [][2]string{{v.spec.Node, id + " " + since}}); err == nil {
			// If two nodes write at the same time, at least one of them now
			// reads both claims.
			all, err = a.settings(ctx, url.Values{"prefixes": {nodeKeys}})
		}
	}
	if err != nil {
		return err
	}
	taken := find()
	v.mu.Lock()
	v.taken = taken
	v.mu.Unlock()
	if taken != nil {
		return taken
	}
	return nil
}

// nodeTaken returns an error if the last claimNode found that id belongs to another node.
func (v v015) nodeTaken(id string) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.taken != nil && v.taken.id == id {
		return v.taken
	}
	return nil
}

// blocked always returns false, because each process of 0.15 has a queue runner.
func (v v015) blocked(context.Context, api) (bool, string, error) { return false, "", nil }
