package raftnode

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// Open locks a data directory, and opens its files and the Raft port. It starts
// nothing. If Run is not called, Close undoes it.
func Open(cfg Config) (_ *Node, err error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("raft member: %w", err)
	}
	cfg = cfg.withDefaults()
	n := &Node{
		cfg: cfg, leadership: newLeadershipState(), queue: newQueue(), reads: make(chan chan readAnswer),
		started: make(chan struct{}), done: make(chan struct{}), gone: make(chan struct{}), fatal: make(chan error, 1),
		calls: newCalls(), places: make(chan struct{}, entriesInFlight),
		watch: newDiskWatch(cfg.Dir, cfg.DiskBound), run: NewMemberID(),
	}
	n.watch.committed, n.watch.works = n.CommitIndex, n.works.times
	n.conflicts.seen = map[Conflict]time.Time{}
	n.replica = &replica{machine: cfg.Machine, stop: n.stop, dir: cfg.Dir}
	if n.timing, err = timingOf(cfg.Profile, cfg.RoundTripMS); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, n.closeFiles())
		}
	}()
	if err := n.openFiles(); err != nil {
		return nil, err
	}
	if n.listener = cfg.Listener; n.listener == nil && cfg.Memory == nil {
		if n.listener, err = listen(cfg.Bind); err != nil {
			return nil, err
		}
	}
	if cfg.Memory == nil {
		n.stream = newStream(cfg, n.listener, n.timing.dialer(), n)
	}
	return n, nil
}

func (n *Node) openFiles() (err error) {
	if n.lock, err = lockDir(n.cfg.Dir); err != nil {
		return err
	}
	kept, err := Load(n.cfg.Dir)
	if err != nil {
		return err
	}
	if kept.Removed {
		return Removed(kept, n.cfg.Dir)
	}
	if recoveryInterrupted(n.cfg.Dir) {
		return fmt.Errorf("%s: %w: its files are between two histories. Fix: run `roster member recover --data %[1]s` again", n.cfg.Dir, ErrHalfRecovered)
	}
	if kept.ID != n.cfg.Identity.ID || kept.ClusterID != n.cfg.Identity.ClusterID {
		return fmt.Errorf("%s holds member %s of cluster %s, not member %s of cluster %s",
			n.cfg.Dir, kept.ID, kept.ClusterID, n.cfg.Identity.ID, n.cfg.Identity.ClusterID)
	}
	n.epoch.Store(kept.Epoch)
	n.refused.Store(kept.Refused)
	_, n.works.earlier = readProbe(n.cfg.Dir)
	if err := n.SetAddresses(Addresses{Raft: n.cfg.Identity.RaftAddress, API: n.cfg.Identity.Address}); err != nil {
		return err
	}
	if err := n.openStores(n.cfg.Dir, newRaftLog(n.cfg.Logger)); err != nil {
		return err
	}
	inner := logStore(n.log)
	if n.cfg.wrapStore != nil {
		inner = n.cfg.wrapStore(inner)
	}
	n.store = &watchedStore{inner: inner, watch: n.watch, dir: n.cfg.Dir, me: raft.ServerID(n.cfg.Identity.ID)}
	n.cache = &recentLog{LogStore: &edgeStore{LogStore: n.store, snapshots: n.snapshots}}
	return nil
}
