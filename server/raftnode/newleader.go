package raftnode

import (
	"context"
	"errors"
	"fmt"
	"time"

	"roster/fsm"
	"roster/fsm/schema"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// readyRetryPause is the pause between two attempts to make a new leader ready.
const readyRetryPause = 20 * time.Millisecond

// errStarting means that this member was elected leader, but is not ready yet.
var errStarting = errors.New("leadership is not ready")

// prepareLeadership makes this member ready each time it becomes the leader. It waits until all
// entries of earlier terms are applied, and proposes the first commands of a new
// cluster.
func (n *Node) prepareLeadership(ctx context.Context) {
	for {
		current, changed := n.leadership.now()
		var retry <-chan time.Time
		if current != nil {
			if err := n.makeReady(current); err != nil && current.ctx.Err() == nil {
				n.cfg.Logger.Debug("leadership is not ready yet", "error", err)
				retry = time.After(readyRetryPause)
			}
		}
		select {
		case <-retry:
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

func (n *Node) makeReady(r *leadership) error {
	select {
	case <-r.ready:
		return nil // it is ready already
	default:
	}
	term := n.raft().CurrentTerm()
	if err := n.wait(r.ctx, "barrier", func() error { return n.raft().Barrier(0).Error() }); err != nil {
		n.transferRefused(err)
		return err
	}
	// The barrier is an entry of this term. It is committed and applied, and so are
	// all entries before it. If the term has changed meanwhile, the barrier may belong
	// to another term.
	if n.raft().CurrentTerm() != term {
		return errStarting
	}
	if err := n.proposeFirstCommands(r); err != nil {
		return err
	}
	r.term = term
	close(r.ready)
	return nil
}

// proposeFirstCommands proposes the first commands of a new cluster: the cluster's record and its
// first member. It does nothing if the state already has a cluster.
func (n *Node) proposeFirstCommands(r *leadership) error {
	if n.cfg.Machine.State().Cluster() != nil {
		return nil
	}
	results, err := n.propose(r.ctx, r, firstCommands(n.cfg.Identity, n.Self()))
	if err != nil {
		return fmt.Errorf("found the cluster: %w", err)
	}
	if err := firstRefusal(results); err != nil {
		err = fmt.Errorf("%w: the cluster's first commands were refused: %w", ErrStateMachine, err)
		n.stop(err)
		return err
	}
	return nil
}

// firstCommands returns the commands that every new cluster begins with.
func firstCommands(identity Identity, self *v1.Member) []*storev1.Envelope {
	return []*storev1.Envelope{
		{Command: fsm.Command(&storev1.InitCluster{Cluster: &v1.Cluster{
			Id: identity.ClusterID, Name: identity.ClusterName,
			Epoch: identity.Epoch, Profile: identity.Profile, RoundTripMs: identity.RoundTripMS, Schema: self.GetMaxSchema(),
			NoCertificates: identity.NoCertificates && self.GetMaxSchema() >= schema.Sixth,
		}})},
		{Command: fsm.Command(&storev1.PutMember{Member: self})},
	}
}
