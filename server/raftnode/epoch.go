package raftnode

import (
	"context"
	"fmt"
	"net"
	"time"
)

// A recovery or a restore starts a new history for a cluster that lost its quorum.
// Members of the old history that come back must then stop. But an operator may recover
// one member by mistake while the others still have a majority. The majority then
// continues, and refuses the new history.

// handleOlderHistory handles a call from a member of an older history. This member stops if it
// was recovered or restored while the others had a majority, and if it is still alone:
// nobody needs its history, and agents must not follow it.
func (n *Node) handleOlderHistory(peer greeting, from net.Addr) {
	own := n.epoch.Load()
	worked := peer.leaderSince != 0 && (peer.leaderSince < own || peer.refusedEpoch >= own)
	if n.oldLeaderConfirmed(worked, time.Now()) && len(n.Servers()) == 1 {
		n.stop(fmt.Errorf("%w: member %s was recovered or restored while the others of cluster %s worked; they go on in epoch %d, and this one is refused. "+
			"Fix: move %s away and run `roster join`. (Where the history of this member shall win all the same: stop all others first, then start this one)",
			ErrMajorityAlive, n.cfg.Identity.Name, n.cfg.Identity.ClusterName, peer.epoch, n.cfg.Dir))
		return
	}
	n.recordConflict(Conflict{Member: peer.member, Address: hostOf(from), Epoch: peer.epoch})
}

// oldLeaderConfirmed reports whether the other history has had a leader for long enough. A
// member whose host was suspended may claim so for a moment, although its cluster was
// recovered meanwhile. A member that has just started does not wait: no agent follows
// it yet.
func (n *Node) oldLeaderConfirmed(worked bool, now time.Time) bool {
	n.conflicts.Lock()
	defer n.conflicts.Unlock()
	switch {
	case !worked:
		n.conflicts.worked = time.Time{}
		return false
	case n.conflicts.worked.IsZero():
		n.conflicts.worked = now
	}
	return now.Sub(n.began) < 2*n.leaderlessTimeout() || now.Sub(n.conflicts.worked) >= 2*n.leaderlessTimeout()
}

// refuseEpoch stores an epoch that began while this history still had a majority. After
// a restart, perhaps no other member can tell it.
func (n *Node) refuseEpoch(epoch uint64) {
	if epoch <= n.refusedEpoch.Load() {
		return
	}
	n.refusedEpoch.Store(epoch)
	if err := n.updateMemberFile(func(i *Identity) { i.Refused = max(i.Refused, epoch) }); err != nil {
		n.cfg.Logger.Warn("cannot save the refused epoch in the member's file", "error", err)
	}
}

// checkCluster compares the member's file with its state, once it has a state. They
// differ if the file was copied from a member of another cluster. It also stores the
// epoch for a member that was created before epochs were kept, since perhaps no other
// member can tell it after the next start.
func (n *Node) checkCluster(ctx context.Context) error {
	for state := range n.cfg.Machine.States(ctx) {
		cluster := state.Cluster()
		switch {
		case cluster == nil:
		case cluster.GetId() != n.cfg.Identity.ClusterID:
			return wrongIdentity(n.cfg.Dir, fmt.Sprintf("it is of another cluster, %s, than %s beside it", n.cfg.Identity.ClusterName, logName))
		case n.epoch.Load() == 0:
			n.epoch.Store(cluster.GetEpoch())
			if err := n.updateMemberFile(func(i *Identity) { i.Epoch = cluster.GetEpoch() }); err != nil {
				n.cfg.Logger.Warn("cannot save the epoch in the member's file", "error", err)
			}
			return nil
		default:
			return nil
		}
	}
	return nil
}
