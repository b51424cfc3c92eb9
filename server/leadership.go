package server

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc/status"

	"roster/fsm"
	"roster/proto/pause"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"

	"roster/server/problem"
	"roster/server/session"
)

// lead runs the tasks that only the leader has. After ctx ends, it returns when all of
// them have ended.
func (m *Member) lead(ctx context.Context, term uint64) error {
	m.log.Info("this member is the leader", "term", term)
	defer m.log.Info("this member is no longer the leader", "term", term)
	view := session.NewLiveness(m.hub.Heartbeat(), time.Now())
	view.Inherit(m.machine.State())
	m.peer.Lead(view, ctx.Done())
	defer m.peer.Follow()
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return m.hub.Feed(ctx, m.identity.ID, view, m.relayEvery()) })
	group.Go(func() error { return m.loop.Run(ctx, view) })
	group.Go(func() error { return m.compare(ctx) })
	group.Go(func() error { return m.keepAuthorities(ctx) })
	group.Go(func() error { return m.stayReachable(ctx) })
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
			select {
			case <-ctx.Done():
			case <-changed:
			}
			continue
		}
		if err := m.relayTo(ctx, leader); err != nil && ctx.Err() == nil {
			m.log.Debug("relay to the leader broke", "leader", leader, "error", err)
			pause.For(ctx, 50*time.Millisecond)
		}
	}
	return nil
}

// relayTo relays to a leader until the relay breaks or another member is known to lead. It
// goes on while no leader is known: the same member may continue to lead, and the end of the
// relay would make every node of this member suspect. A leader that loses leadership ends the
// relay itself.
func (m *Member) relayTo(ctx context.Context, leader string) error {
	record := m.machine.State().Member(leader)
	if record == nil {
		pause.For(ctx, 50*time.Millisecond)
		return nil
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
	defer cancel() // before the wait
	return m.hub.Relay(ctx, m.identity.ID, peer, m.relayEvery())
}

// updateOwnRecord keeps the member's own record up to date. While the member has no vote, it
// asks the leader for one.
func (m *Member) updateOwnRecord(ctx context.Context) error {
	var told string
	var wait time.Duration
	for ctx.Err() == nil {
		every, news := time.Second, m.machine.Changed()
		err := m.introduceOnce(ctx)
		var refused *recordRefused
		if !errors.As(err, &refused) {
			wait = 0
		}
		switch {
		case refused != nil:
			// Each attempt writes an entry to the log.
			wait = min(max(2*wait, 2*time.Second), time.Minute)
			every = wait
			if said := status.Convert(refused.error).Message(); said != told {
				told = said
				at := m.raft.Addresses()
				m.log.Warn("the cluster does not record this member's new addresses or version: "+said, "address", at.API, "raft_address", at.Raft)
			}
		case err != nil && ctx.Err() == nil:
			m.log.Debug("not introduced yet", "error", err)
		case m.machine.State().Member(m.identity.ID) != nil && !slices.Contains(m.raft.Voters(), m.identity.ID):
			every = 100 * time.Millisecond
		}
		if m.machine.State().Member(m.identity.ID) == nil {
			// The record comes with the log.
			select {
			case <-ctx.Done():
			case <-news:
			case <-time.After(every):
			}
			every = 20 * time.Millisecond
		}
		pause.For(ctx, every)
	}
	return nil
}

// recordRefused is the reason why the cluster refuses this member's record. An early
// retry does not help.
type recordRefused struct{ error }

func (m *Member) introduceOnce(ctx context.Context) error {
	if !m.leader.HasLeader() {
		return m.announce(ctx)
	}
	state := m.machine.State()
	known := state.Member(m.identity.ID)
	if known == nil {
		// init or join writes the first record. A removed member has no record, and must
		// not add itself again.
		return nil
	}
	own := m.raft.Self()
	own.Trust = m.trust.Load()
	if known.GetName() != own.GetName() || known.GetRaftAddress() != own.GetRaftAddress() || known.GetAddress() != own.GetAddress() ||
		known.GetMaxSchema() != own.GetMaxSchema() || known.GetVersion() != own.GetVersion() || known.GetTrust() != own.GetTrust() {
		result, err := m.leader.Propose(ctx, m.uri(), "", fsm.Command(&storev1.PutMember{Member: own}))
		if err != nil {
			return err
		}
		if refusal := problem.FromRefusal(result.GetRefusal()); refusal != nil {
			return &recordRefused{refusal}
		}
	}
	if slices.Contains(m.raft.Voters(), m.identity.ID) {
		return nil
	}
	leader, ok := m.raft.Leader()
	if !ok || state.Member(leader) == nil {
		return nil
	}
	peer, err := m.peers.Client(state.Member(leader).GetAddress())
	if err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	_, err = peer.Promote(limited, &peerv1.PromoteRequest{
		Member: m.identity.ID, AppliedIndex: m.raft.AppliedIndex(),
	})
	return err
}
