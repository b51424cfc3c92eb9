package server

import (
	"cmp"
	"context"
	"maps"
	"sync"
	"time"

	"google.golang.org/grpc"

	"roster/proto/pause"
	peerv1 "roster/proto/roster/peer/v1"
	"roster/server/channel"
	"roster/server/reach"
	"roster/server/rpc"
)

const (
	// reachEvery is how often a member tries to reach the others.
	reachEvery = time.Second
	// reachWithin is how long another member may take to answer before it counts as
	// unreachable.
	reachWithin = 2 * time.Second
	// unreachedFor is how long a majority must be unable to reach the leader before it
	// transfers leadership.
	unreachedFor = 5 * time.Second
	// locateAfter is how long this member must be unreachable before it calls locate.
	// locateEvery is the minimum time between two such calls.
	locateAfter = 2 * time.Second
	locateEvery = 5 * time.Second
	// announceWithin is the timeout for Announce, Locate, and recording a refused call.
	announceWithin = 5 * time.Second
)

// probeMembers regularly calls the other members. In each call, both sides tell which
// members they cannot reach. A round does not wait for the one before it, nor for locate.
// Both take seconds if packets are dropped, and the others would conclude from the gap in
// this member's reports that it had restarted.
func (m *Member) probeMembers(ctx context.Context) error {
	var rounds sync.WaitGroup
	defer rounds.Wait()
	moved := make(chan struct{})
	rounds.Go(func() { m.locateOn(ctx, moved) })
	kept := m.storedPeers
	for ctx.Err() == nil {
		changed := m.machine.Changed()
		others := m.otherMembers()
		if len(m.machine.State().Members()) > 1 && !maps.Equal(kept, others) {
			kept = others
			if err := m.raft.StorePeers(others); err != nil {
				m.log.Warn("the addresses of the other members were not stored", "error", err)
			}
		}
		rounds.Go(func() {
			if led := m.probeOnce(ctx, others); m.mayHaveMoved(time.Now(), led) {
				channel.Offer(moved, struct{}{}) // locateOn may be busy
			}
		})
		if len(others) == 0 {
			// Wake up as soon as Raft replicates the other members' records. This member needs
			// their addresses on disk in case it restarts soon at a new address.
			waitForChange(ctx, changed, reachEvery)
			pause.For(ctx, 20*time.Millisecond)
			continue
		}
		pause.For(ctx, reachEvery)
	}
	return nil
}

// locateOn calls locate for each signal, with a pause after each call.
func (m *Member) locateOn(ctx context.Context, moved <-chan struct{}) {
	for channel.Wait(ctx, moved) {
		next := time.Now().Add(locateEvery)
		m.locate(ctx, m.otherMembers())
		pause.For(ctx, time.Until(next))
	}
}

// probeOnce calls every other member. It reports whether one of them knows a leader other
// than this member.
func (m *Member) probeOnce(ctx context.Context, others map[string]string) (led bool) {
	report := m.peer.Report()
	m.peer.Secondaries.Note(m.identity.ID, m.dns.Report(), m.machine.State(), time.Now())
	answers, _ := askMembers(ctx, m.peers, others, reachWithin, func(ctx context.Context, id string, peer peerv1.PeerServiceClient) (*peerv1.ReachResponse, error) {
		answer, err := peer.Reach(ctx, &peerv1.ReachRequest{Member: m.identity.ID, Unreached: report}, grpc.WaitForReady(true))
		if answer.GetMember() == id {
			m.reach.Reported(id, rpc.Unreached(answer.GetUnreached()), time.Now())
			m.peer.Setups.Note(id, answer.GetSetup())
			m.peer.Secondaries.Note(id, answer.GetSecondaries(), m.machine.State(), time.Now())
		}
		return answer, err
	})
	reached := map[string]bool{}
	for id := range others {
		reached[id] = answers[id].GetMember() == id
		led = led || reached[id] && answers[id].GetLeader() != "" && answers[id].GetLeader() != m.identity.ID
	}
	if ctx.Err() == nil {
		m.reach.Tried(m.identity.ID, reached, time.Now())
	}
	return led
}

// mayHaveMoved reports whether one of this member's addresses seems to be wrong. The API
// address seems wrong if another member cannot reach it. The Raft address seems wrong if
// other members know a leader (led) but this member does not.
func (m *Member) mayHaveMoved(now time.Time, led bool) bool {
	for _, lasting := range m.reach.By(m.identity.ID, now) {
		if lasting >= locateAfter {
			return true
		}
	}
	return led && !m.leader.HasLeader()
}

func (m *Member) inContactWithLeader() bool {
	return reach.InContactWithLeader(m.identity.ID, m.raft, m.reach)
}

// unreached reports whether a majority of the voters cannot reach this member.
func (m *Member) unreached() bool {
	return m.reach.Unreached(m.identity.ID, m.raft.Voters(), time.Now())
}

// stayReachable updates the Raft configuration when the recorded address of a member
// changes. It also transfers leadership if a majority cannot reach this member.
func (m *Member) stayReachable(ctx context.Context) error {
	var since time.Time
	for ; ctx.Err() == nil; pause.For(ctx, reachEvery) {
		m.readdress(ctx)
		now := time.Now()
		if !m.unreached() {
			since = time.Time{}
			continue
		}
		if since = cmp.Or(since, now); now.Sub(since) < unreachedFor {
			continue
		}
		since = now // wait another unreachedFor before the next attempt
		to := m.successor(now)
		if to == "" {
			m.log.Warn("most members do not reach this leader; no reachable member has caught up, so none can take over", "address", m.raft.Addresses().API)
			continue
		}
		m.log.Warn("most members do not reach this leader; it hands leadership over", "address", m.raft.Addresses().API, "to", m.machine.State().Member(to).GetName())
		if err := m.raft.Transfer(ctx, to); err != nil && ctx.Err() == nil {
			m.log.Warn("leadership was not handed over", "error", err)
		}
	}
	return nil
}

// successor returns a voter that has caught up and that a majority can reach. It is
// empty if there is none.
func (m *Member) successor(now time.Time) string {
	voters := m.raft.Voters()
	silent, _ := m.raft.Silent()
	for _, id := range voters {
		lasting, heard := silent[id]
		if id != m.identity.ID && heard && lasting < reachEvery && m.raft.CaughtUp(id) && m.reach.Reached(id, voters, now) {
			return id
		}
	}
	return ""
}

// readdress changes the Raft configuration if a member's record has a different
// address.
func (m *Member) readdress(ctx context.Context) {
	for _, s := range m.raft.Servers() {
		address := m.machine.State().Member(s.ID).GetRaftAddress()
		if address == "" || address == s.Address {
			continue
		}
		// If the member has a vote, this call changes only the address.
		if err := m.raft.AddNonvoter(ctx, s.ID, address); err != nil && ctx.Err() == nil {
			m.log.Warn("a member's new raft address was not recorded", "of", s.ID, "raft_address", address, "error", err)
		}
	}
}
