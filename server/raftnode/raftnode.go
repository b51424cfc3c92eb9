// Package raftnode runs one member of the Raft group. Members store their state in a
// replicated log of commands.
//
// The package owns:
//   - the data directory, with member.json, the log, the snapshots and the lock
//   - the connections between members
//   - proposals, which share entries of the log (group commit), and linearizable reads
//   - leadership, and changes of the membership
//   - the check that stops a member whose disk hangs or fails
//
// It is the only package that imports hashicorp/raft. It gives entries to the state
// machine, and writes and reads the machine's snapshots. It must not know gRPC, or how a
// request reaches the leader. It must not know what commands mean, except for those that
// begin a cluster or a new history. A history is the log of one epoch: each restore or
// recovery begins a new history, see epoch.go.
//
// A write goes through propose.go and replica.go, a read through readindex.go. A message
// to another member goes through transport.go, admission.go and stream.go. A heartbeat arrives
// in heartbeat.go. The files create.go, recover.go and restore.go work on the directory of a
// member that does not run.
//
// Start reading at Open and Run. Open locks the directory and opens the files. Run does
// everything else, and blocks. The methods of Node may be called from any goroutine, at
// any time. Methods such as Propose wait until Run has started, and return ErrStopping
// after it ends. When Run returns, all its goroutines have ended, unless the disk hangs.
// In that case the process must exit.
package raftnode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Open locks a data directory, and opens its files and the Raft port. It starts nothing.
// The caller must then call either Run or Close.
func Open(cfg Config) (_ *Node, err error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("raft member: %w", err)
	}
	cfg = cfg.withDefaults()
	n := &Node{
		cfg: cfg, leadership: newLeadershipState(), queue: newQueue(), reads: make(chan chan readAnswer),
		started: make(chan struct{}), done: make(chan struct{}), gone: make(chan struct{}), fatal: make(chan error, 1),
		calls: newCallGroup(), inFlight: make(chan struct{}, entriesInFlight),
		watch: newDiskWatch(cfg.Dir, cfg.DiskBound), run: NewMemberID(), leaderNews: make(chan raft.Observation, 16),
	}
	n.watch.committed, n.watch.periods = n.CommitIndex, n.periods.times
	n.conflicts.seen = map[Conflict]time.Time{}
	n.replica = &replica{machine: cfg.Machine, stop: n.stop, dir: cfg.Dir, log: cfg.Logger, committed: n.committed}
	if n.timing, err = timingOf(cfg.Profile, cfg.RoundTripMS); err != nil {
		return nil, err
	}
	n.timeout.base = n.timing.heartbeat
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
		cfg.ServerTLS = n.withVotes(cfg.ServerTLS)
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
	n.refusedEpoch.Store(kept.Refused)
	_, n.periods.earlier = readProbe(n.cfg.Dir)
	if err := n.SetAddresses(Addresses{Raft: n.cfg.Identity.RaftAddress, API: n.cfg.Identity.Address}); err != nil {
		return err
	}
	if err := n.openStores(n.cfg.Dir, newRaftLog(n.cfg.Logger)); err != nil {
		return err
	}
	if err := n.checkStoredSchema(); err != nil {
		return err
	}
	inner := logStore(n.log)
	if n.cfg.wrapStore != nil {
		inner = n.cfg.wrapStore(inner)
	}
	n.store = &watchedStore{inner: inner, watch: n.watch, dir: n.cfg.Dir, me: raft.ServerID(n.cfg.Identity.ID)}
	n.cache = &logCache{LogStore: &edgeStore{LogStore: n.store, snapshots: n.snapshots}}
	return nil
}

// Run takes part in the group until ctx ends or this member must stop. When ctx ends,
// Run transfers the leadership, stops and returns nil. Otherwise it returns an error
// that says why the member cannot continue, and what to do. The process should then
// end, since some goroutines may hang forever after ErrDisk.
func (n *Node) Run(ctx context.Context) error {
	if !n.ran.CompareAndSwap(false, true) {
		return errors.New("raft member: run twice, or after close")
	}
	quit := make(chan struct{})
	notices := make(chan bool)
	var drained sync.WaitGroup
	drained.Go(func() { n.leadership.drain(notices, quit) })
	defer drained.Wait()
	defer close(quit)

	n.began = time.Now()
	n.openTransport()
	n.transport.mayRequestVotes, n.transport.withinElection, n.transport.diskSlow = n.mayRequestVotes, n.withinElection, n.DiskSlow
	n.transport.answered = n.answered
	if err := n.start(notices); err != nil {
		close(n.done)
		close(n.gone)
		return errors.Join(err, n.transport.Close(), n.closeFiles())
	}
	loops, cancel := context.WithCancel(context.Background())
	defer cancel()
	var running sync.WaitGroup
	n.startLoops(loops, &running)
	close(n.started)

	var reason error
	select {
	case <-ctx.Done():
	case reason = <-n.fatal:
	}
	ended := n.shutDown(cancel, &running, reason == nil)
	close(n.gone)
	if !ended {
		// Something hangs, for example because of a dead disk. Closing the files would
		// hang too. The kernel closes them when the process ends.
		return cmp.Or(reason, fmt.Errorf("%w: this member could not stop in time: end the process", ErrDisk))
	}
	return errors.Join(reason, n.closeFiles())
}

// Close releases everything that Open opened. It is only for nodes that never run.
func (n *Node) Close() error {
	if !n.ran.CompareAndSwap(false, true) {
		return nil
	}
	close(n.done)
	close(n.gone)
	return n.closeFiles()
}

// closeFiles closes the Raft port and the files, and unlocks the directory.
func (n *Node) closeFiles() error {
	if n.listener != nil {
		if err := n.listener.Close(); err != nil && !errors.Is(err, net.ErrClosed) {
			return errors.Join(fmt.Errorf("close raft port: %w", err), n.release())
		}
	}
	return n.release()
}

// ErrAbandoned is the error that Run returns after Abandon.
var ErrAbandoned = errors.New("this member was cut off on purpose")

// Abandon stops Run as if the process had died. This member does not transfer its
// leadership, and does not tell the other members.
func (n *Node) Abandon() { n.stop(ErrAbandoned) }
