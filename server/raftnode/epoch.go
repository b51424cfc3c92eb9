package raftnode

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"time"
)

// A recovery or a restore starts a new history for a cluster that lost its quorum.
// Members of the old history that come back must then stop. But an operator may recover
// one member by mistake while the others still have a majority. The majority then
// continues, and refuses the new history.

// handleOlderHistory handles a connection from a member of an older history. It stops
// this member if its recovery or restore was a mistake: the old members still had a
// majority, and no member has joined the new history. Agents must not follow it.
func (n *Node) handleOlderHistory(peer greeting, from net.Addr) {
	own := n.epoch.Load()
	worked := peer.leaderSince != 0 && (peer.leaderSince < own || peer.refusedEpoch >= own)
	if n.oldLeaderConfirmed(worked, time.Now()) && len(n.Servers()) == 1 {
		n.stop(fmt.Errorf("%w: member %s was recovered or restored while the others of cluster %s worked; they go on, and this one is refused. "+
			"Fix: move %s away and run `roster join`. To keep the data of this member instead, stop all others first, and then start this one",
			ErrMajorityAlive, n.cfg.Identity.Name, n.cfg.Identity.ClusterName, n.cfg.Dir))
		return
	}
	n.recordConflict(Conflict{Member: peer.member, Address: hostOf(from), Epoch: peer.epoch})
}

// oldLeaderConfirmed reports whether the old history has claimed a leader for long
// enough. worked is the latest claim. One claim is not reliable: a member that was
// suspended during the recovery briefly believes that it still has a leader. Just after
// this member's start, one claim is enough, since no agent depends on this member yet.
func (n *Node) oldLeaderConfirmed(worked bool, now time.Time) bool {
	n.conflicts.Lock()
	defer n.conflicts.Unlock()
	if !worked {
		n.conflicts.worked = time.Time{}
		return false
	}
	n.conflicts.worked = cmp.Or(n.conflicts.worked, now)
	return now.Sub(n.began) < 2*n.leaderlessTimeout() || now.Sub(n.conflicts.worked) >= 2*n.leaderlessTimeout()
}

// refuseEpoch records an epoch that began while this history still had a majority. It
// saves the epoch on disk, since no peer may be available to report it after a restart.
func (n *Node) refuseEpoch(epoch uint64) {
	if epoch <= n.refusedEpoch.Load() {
		return
	}
	n.refusedEpoch.Store(epoch)
	if err := n.updateMemberFile(func(i *Identity) { i.Refused = max(i.Refused, epoch) }); err != nil {
		n.cfg.Logger.Warn("cannot save the refused epoch in the member's file", "error", err)
	}
}

// checkCluster waits until the state has a cluster, and compares the cluster id with
// member.json. The ids differ if the file was copied from another cluster. If
// member.json has no epoch, checkCluster saves the state's epoch there, so that the
// member knows its epoch at the next start.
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
