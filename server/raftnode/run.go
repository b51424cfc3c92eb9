package raftnode

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"roster/server/channel"
)

const (
	// rpcWait limits the time for one message between members. It includes the
	// follower's write to its disk.
	rpcWait = 10 * time.Second
	// appendAtOnce is how many entries a follower gets in one message. One entry can have
	// several megabytes.
	appendAtOnce = 64
	// connsPerPeer is how many connections to each other member are kept open.
	connsPerPeer = 4
	// snapshotCheck is how often raft checks whether it must take a snapshot.
	snapshotCheck = 30 * time.Second
)

// openTransport connects this member to the others. Closing the transport also closes
// the port and all connections.
func (n *Node) openTransport() {
	if n.cfg.Memory != nil {
		n.usePort(n.cfg.Memory.attach(n.cfg.Identity.RaftAddress))
		return
	}
	n.stream.loops.Go(n.stream.acceptLoop)
	layer := streamLayer{stream: n.stream, node: n}
	sockets := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: layer,
		// Disable pipelining. With it, a disk error on a follower can stop replication to that
		// follower permanently. Group commit compensates for the lower throughput.
		MaxRPCsInFlight:         1,
		MaxPool:                 connsPerPeer,
		Timeout:                 rpcWait,
		ServerAddressProvider:   layer,
		Logger:                  newRaftLog(n.cfg.Logger),
		MsgpackUseNewTimeFormat: true,
	})
	port := &networkPort{NetworkTransport: sockets, node: n, calls: make(chan raft.RPC)}
	n.stream.loops.Go(port.forward)
	n.usePort(port)
	after := func() time.Duration { return connectionTimeout(n.timeout.current()) }
	n.transport.halfOpen = halfOpenGuard{after: after, closeOld: func(id raft.ServerID, made time.Time) {
		if address, ok := n.raftAddress(string(id)); ok {
			n.stream.closeOld(address, made)
		}
	}}
}

func (n *Node) usePort(port raft.Transport) {
	if n.cfg.wrapPort != nil {
		port = n.cfg.wrapPort(port)
	}
	n.transport = newAckTrackingTransport(port, n.leadershipEnded)
}

// start starts raft. Raft reads the snapshot and the log in this goroutine, and
// panics if it cannot read them.
func (n *Node) start(notices chan<- bool) error {
	var r *raft.Raft
	err := catchPanic(func() (err error) {
		r, err = raft.NewRaft(n.raftConfig(notices), n.replica, n.cache, n.store, n.snapshots, n.transport)
		return err
	})
	if err != nil {
		return n.replica.explain(damaged(n.cfg.Dir, "", err))
	}
	n.node.Store(r)
	if n.cfg.afterRaftStart != nil {
		n.cfg.afterRaftStart(n)
	}
	return nil
}

func (n *Node) raftConfig(notices chan<- bool) *raft.Config {
	conf := raft.DefaultConfig()
	conf.LocalID = raft.ServerID(n.cfg.Identity.ID)
	conf.HeartbeatTimeout = n.timing.heartbeat
	conf.ElectionTimeout = n.timing.election
	conf.LeaderLeaseTimeout = n.timing.lease
	conf.CommitTimeout = n.timing.commit
	conf.MaxAppendEntries = appendAtOnce
	conf.SnapshotThreshold = n.cfg.SnapshotThreshold
	conf.TrailingLogs = n.cfg.SnapshotThreshold
	conf.SnapshotInterval = snapshotCheck
	conf.ShutdownOnRemove = true
	conf.NoLegacyTelemetry = true
	conf.NotifyCh = notices
	conf.Logger = newRaftLog(n.cfg.Logger)
	return conf
}

// startLoops starts the goroutines that run in addition to raft.
func (n *Node) startLoops(ctx context.Context, running *sync.WaitGroup) {
	n.store.arm(n.stop)
	n.replica.arm()
	running.Go(func() { n.followLeader(ctx) })
	running.Go(func() { n.commitLoop(ctx) })
	running.Go(func() { n.readLoop(ctx) })
	running.Go(func() { n.prepareLeadership(ctx) })
	for _, loop := range []func(context.Context) error{n.compact, n.watch.run, n.watch.probe, n.superviseMembership, n.checkCluster, n.watchSchema, n.queryPeers, n.shrinkTimeout, n.watchLeader} {
		running.Go(func() {
			if err := loop(ctx); err != nil {
				n.stop(err)
			}
		})
	}
}

// followLeader announces the known leader, and then each change of it, until ctx ends.
func (n *Node) followLeader(ctx context.Context) {
	observer := raft.NewObserver(n.leaderNews, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	})
	n.raft().RegisterObserver(observer)
	defer n.raft().DeregisterObserver(observer)
	// Raft runs before an observer can be registered, so it may have found a leader already.
	if _, known := n.Leader(); known {
		n.announceLeader()
	}
	for range channel.Values(ctx, n.leaderNews) {
		n.announceLeader()
	}
}

func (n *Node) announceLeader() {
	n.applyTimeout()
	leader, known := n.Leader()
	if known {
		n.transport.stability.recordLeader(n.Term(), time.Now())
	}
	n.leadership.announce(leader)
}

// shutDown stops everything. It returns false if something did not stop in time.
func (n *Node) shutDown(cancel func(), running *sync.WaitGroup, graceful bool) bool {
	close(n.done)
	answerAll(n.queue.close(), ErrStopping)
	if graceful {
		// Entries that are being committed get their results before the leadership is
		// transferred.
		n.withinStopBound(n.waitForCommits)
		n.handOver()
	}
	n.leadership.close()
	cancel()
	// Close the connections before Shutdown. Otherwise, with a hung disk, heartbeats could
	// continue and prevent a new election. Without connections, raft also loses the leadership
	// and fails the pending calls. After Shutdown, these calls would never return.
	_ = n.transport.Close()
	n.withinStopBound(n.calls.Wait)
	return n.withinStopBound(func() {
		_ = n.raft().Shutdown().Error()
		running.Wait()
	})
}

// waitForCommits waits until no entry is being committed.
func (n *Node) waitForCommits() {
	for range entriesInFlight {
		select {
		case n.inFlight <- struct{}{}:
		case <-n.gone:
			return
		}
	}
}

// withinStopBound waits until f returns, but no longer than StopBound. It reports whether f
// returned.
func (n *Node) withinStopBound(f func()) bool {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		f()
	}()
	select {
	case <-ended:
		return true
	case <-time.After(n.cfg.StopBound):
		return false
	}
}

// handOver transfers the leadership of a member that stops. Otherwise the group would have
// no leader for an election timeout.
func (n *Node) handOver() {
	if n.raft().State() != raft.Leader || len(n.Voters()) < 2 {
		return
	}
	n.withinStopBound(func() {
		if err := n.transfer(""); err != nil {
			n.cfg.Logger.Info("leadership was not handed over; another member will be elected", "error", err)
		}
	})
}
