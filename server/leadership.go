package server

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"roster/proto/pause"
	"roster/server/channel"
	"roster/server/leader"
	"roster/server/load"
	"roster/server/raftnode"
	"roster/server/rpc"
)

// lead runs the leader's tasks until ctx ends, and waits for all of them to return.
func (m *Member) lead(ctx context.Context, term uint64) error {
	m.log.Info("this member is the leader", "term", term)
	defer m.log.Info("this member is no longer the leader", "term", term)
	view := leader.NewLiveness(m.hub.Heartbeat(), time.Now())
	view.Inherit(m.machine.State())
	m.peer.Lead(view, ctx.Done())
	defer m.peer.Follow()
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return m.hub.Feed(ctx, m.identity.ID, view, m.relayEvery()) })
	group.Go(func() error { return m.loop.Run(ctx, view) })
	group.Go(func() error { return m.sampleLoad(ctx, view.Board()) })
	group.Go(func() error { return m.loop.Maintain(ctx, view, rpc.MaintenanceMembers(m.services)) })
	group.Go(func() error { return m.loop.MoveUsers(ctx, rpc.MaintenanceMembers(m.services)) })
	group.Go(func() error { return m.loop.FollowProofs(ctx) })
	group.Go(func() error { return m.loop.TestBalancers(ctx, &m.leader.Renderers, m.cfg.Network.Dial) })
	group.Go(func() error { return m.recordIncidents(ctx) })
	group.Go(func() error { return m.compare(ctx) })
	group.Go(func() error { return m.keepAuthorities(ctx) })
	group.Go(func() error { return m.stayReachable(ctx) })
	group.Go(func() error { return m.loop.ConfirmZones(ctx, m.peer.Secondaries.Confirmation) })
	return group.Wait()
}

// relayEvery is how often members send session changes to the leader. It is short
// enough that the leader notices a missed heartbeat in time.
func (m *Member) relayEvery() time.Duration { return m.hub.Heartbeat() / 4 }

// relay tells the leader which agents have a session with this member.
func (m *Member) relay(ctx context.Context) error {
	for ctx.Err() == nil {
		changed := m.raft.LeaderChanged()
		leader, ok := m.raft.Leader()
		if !ok || leader == m.identity.ID {
			channel.Wait(ctx, changed)
			continue
		}
		if err := m.relayTo(ctx, leader); err != nil && ctx.Err() == nil {
			m.log.Debug("relay to the leader broke", "leader", leader, "error", err)
			pause.For(ctx, 50*time.Millisecond)
		}
	}
	return nil
}

// relayTo reports this member's sessions to leader until the stream breaks or another
// member leads. The stream stays open while no leader is known, because leader may still
// be leading. Closing it would make all nodes connected to this member suspect. A leader
// that loses leadership closes the stream itself.
func (m *Member) relayTo(ctx context.Context, leader string) error {
	record := m.machine.State().Member(leader)
	if record == nil {
		return raftnode.ErrUnknownMember
	}
	peer, err := m.peers.Client(record.GetAddress())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	var watch sync.WaitGroup
	watch.Go(func() {
		defer cancel()
		m.leader.WaitForOtherLeader(ctx, leader)
	})
	defer watch.Wait()
	defer cancel() // runs before watch.Wait
	return m.hub.Relay(ctx, m.identity.ID, peer, m.relayEvery())
}

// sampleLoad adds the figures to the leader's history, until ctx ends. The first pause gives all
// members time to relay their figures.
func (m *Member) sampleLoad(ctx context.Context, board *load.Board) error {
	for pause.For(ctx, load.Interval(m.hub.Heartbeat())) {
		board.Sample(load.ClusterOf(m.machine.State()), time.Now())
	}
	return ctx.Err()
}

// followScaled asks the leader what it concludes from the figures.
func (m *Member) followScaled(ctx context.Context) error {
	for pause.For(ctx, m.hub.Heartbeat()*time.Duration(load.Stride(m.machine.State().NodeCount()))) {
		if scaled, err := m.services.Scaled(ctx); err != nil {
			m.log.Debug("the leader does not tell the weights", "error", err)
		} else {
			m.hub.SetScaled(scaled)
		}
	}
	return nil
}
