package server

import (
	"context"
	"errors"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/proto/pause"
	"roster/proto/reasons"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
	"roster/server/raftnode"
	"roster/server/rpc"
	"roster/server/rpc/rpcerror"
)

// updateOwnRecord keeps the member's own record up to date. While the member has no vote, it
// asks the leader for one.
func (m *Member) updateOwnRecord(ctx context.Context) error {
	var logged string
	var wait time.Duration
	for ctx.Err() == nil {
		every, changed := time.Second, m.machine.Changed()
		err := m.updateOwnRecordOnce(ctx)
		var refused *recordRefusal
		if !errors.As(err, &refused) {
			wait = 0
		}
		switch {
		case refused != nil:
			// Back off, because even a refused attempt adds an entry to the Raft log.
			wait = min(max(2*wait, 2*time.Second), time.Minute)
			every = wait
			if text := status.Convert(refused.error).Message(); text != logged {
				logged = text
				at := m.raft.Addresses()
				m.log.Warn("the cluster does not record this member's new addresses or version: "+text, "address", at.API, "raft_address", at.Raft)
			}
		case err != nil && ctx.Err() == nil:
			m.log.Debug("cannot record this member in the cluster yet", "error", err)
		case m.machine.State().Member(m.identity.ID) != nil && !slices.Contains(m.raft.Voters(), m.identity.ID):
			every = 100 * time.Millisecond
		}
		if m.machine.State().Member(m.identity.ID) == nil {
			// Wait for Raft to replicate this member's record.
			waitForChange(ctx, changed, every)
			every = 20 * time.Millisecond
		}
		pause.For(ctx, every)
	}
	return nil
}

// recordRefusal means that the cluster refused this member's record. An immediate retry
// would be refused too.
type recordRefusal struct{ error }

// updateOwnRecordOnce writes the member's record if it has changed, and asks for a vote if the
// member has none.
func (m *Member) updateOwnRecordOnce(ctx context.Context) error {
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
	own.Trust, own.Ports = m.trust.Load(), m.ownPorts(known.GetPorts())
	state.DropNewerFields(own)
	if known.GetName() != own.GetName() || known.GetRaftAddress() != own.GetRaftAddress() || known.GetAddress() != own.GetAddress() ||
		known.GetMaxSchema() != own.GetMaxSchema() || known.GetVersion() != own.GetVersion() || known.GetTrust() != own.GetTrust() ||
		!proto.Equal(known.GetPorts(), own.GetPorts()) {
		result, err := m.leader.Propose(ctx, m.uri(), "", fsm.Command(&storev1.PutMember{Member: own}))
		if err != nil {
			return err
		}
		if refusal := rpcerror.FromRefusal(result.GetRefusal()); refusal != nil {
			return &recordRefusal{refusal}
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

// announce tells the cluster this member's addresses while no leader connects to it.
// The others cannot reach a member that moved until they know its new addresses. It
// returns an error if the cluster refuses the addresses.
func (m *Member) announce(ctx context.Context) (refused error) {
	at := m.raft.Addresses()
	_, failures := askMembers(ctx, m.peers, m.otherMembers(), announceWithin, func(ctx context.Context, _ string, peer peerv1.PeerServiceClient) (*peerv1.AnnounceResponse, error) {
		return peer.Announce(ctx, &peerv1.AnnounceRequest{Member: m.identity.ID, Address: at.API, RaftAddress: at.Raft, Run: m.raft.RunID()})
	})
	for id, err := range failures {
		m.log.Debug("the addresses of this member were not announced", "to", id, "error", err)
		if rpcerror.Is(err, reasons.MemberExists) {
			refused = &recordRefusal{err}
		}
	}
	return refused
}

// locate asks the other members at which addresses they can reach this member. If all
// answers name the same new addresses, this member has moved and stores those addresses.
func (m *Member) locate(ctx context.Context, others map[string]string) {
	own, found := m.raft.Addresses(), map[raftnode.Addresses]bool{}
	answers, _ := askMembers(ctx, m.peers, others, announceWithin, func(ctx context.Context, _ string, peer peerv1.PeerServiceClient) (*peerv1.LocateResponse, error) {
		return peer.Locate(ctx, &peerv1.LocateRequest{
			Member: m.identity.ID, Addresses: candidateAddresses(own.API, m.Address()), RaftAddresses: candidateAddresses(own.Raft, m.raft.RaftListenAddress()),
		})
	})
	for _, answer := range answers {
		found[raftnode.Addresses{API: answer.GetAddress(), Raft: answer.GetRaftAddress()}] = true
	}
	if len(found) == 0 || found[own] {
		return
	}
	at := slices.Collect(maps.Keys(found))[0]
	if len(found) > 1 || at.API == "" || at.Raft == "" {
		if !m.unreachableLogged.Swap(true) {
			m.log.Warn("other members do not reach this member at its address; fix: check that its host name resolves there, "+
				"open the ports in the firewall, or start the member with --address and --raft-address", "address", own.API, "raft_address", own.Raft)
		}
		return
	}
	if err := m.raft.SetAddresses(at); err != nil {
		m.log.Warn("the new addresses of this member were not stored", "error", err)
		return
	}
	m.unreachableLogged.Store(false)
	m.log.Info("this member has a new address", "address", at.API, "raft_address", at.Raft, "old_address", own.API, "old_raft_address", own.Raft)
}

// candidateAddresses returns the addresses that other members should try: the advertised
// address (own) and the listen address. A host name in own is kept, since a DNS failure
// may be temporary. For example, m1:7000 and 0.0.0.0:7001 give m1:7000 and m1:7001.
func candidateAddresses(own, listens string) []string {
	host, _, errOwn := net.SplitHostPort(own)
	_, port, errListens := net.SplitHostPort(listens)
	if _, noIP := netip.ParseAddr(host); noIP != nil && errOwn == nil && errListens == nil {
		listens = net.JoinHostPort(host, port)
	}
	return []string{own, listens}
}

const (
	// replaceEvery is the pause between attempts to remove the replaced member.
	replaceEvery = 200 * time.Millisecond
	// replaceWithin is the timeout of one attempt.
	replaceWithin = 15 * time.Second
)

// replace removes the old member if this member joined as its replacement. It first waits
// until this member is a voter, so the cluster never has fewer voters than before.
func (m *Member) replace(ctx context.Context) error { return m.replaceMember(ctx, m.identity.Replaces) }

func (m *Member) replaceMember(ctx context.Context, old string) error {
	if old == "" {
		return nil
	}
	cluster := &rpc.Cluster{Member: m.services}
	logged := ""
	for ; ctx.Err() == nil; pause.For(ctx, replaceEvery) {
		if !slices.Contains(m.raft.Voters(), m.identity.ID) {
			continue
		}
		name := m.machine.State().Member(old).GetName()
		limited, cancel := context.WithTimeout(ctx, replaceWithin)
		_, err := cluster.Retire(limited, m.uri(), "", old)
		cancel()
		switch {
		case err == nil:
			m.log.Info("removed the replaced member", "replaced", old, "name", name)
			return nil
		case status.Code(err) == codes.NotFound:
			return nil // it was removed before
		case ctx.Err() == nil && err.Error() != logged:
			logged = err.Error()
			m.log.Warn("cannot remove the replaced member yet; retrying", "replaced", old, "name", name, "error", err)
		}
	}
	return nil
}
