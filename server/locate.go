package server

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"roster/client/identity"
	"roster/proto/hostport"
	"roster/proto/loopback"
	"roster/proto/reasons"
	peerv1 "roster/proto/roster/peer/v1"
	"roster/server/problem"
	"roster/server/raftnode"
)

// locate asks the other members at which addresses they reach this one. If all that
// answer agree on addresses other than its own, the member has moved, and takes those.
func (m *Member) locate(ctx context.Context, others map[string]string) {
	var mu sync.Mutex
	own, found := m.raft.Addresses(), map[raftnode.Addresses]bool{}
	m.callAll(ctx, others, announceWithin, func(ctx context.Context, _ string, client peerv1.PeerServiceClient) {
		answer, err := client.Locate(ctx, &peerv1.LocateRequest{
			Member: m.identity.ID, Addresses: whereToLook(own.API, m.Address()), RaftAddresses: whereToLook(own.Raft, m.raft.RaftListenAddress()),
		})
		if err != nil {
			return
		}
		mu.Lock()
		defer mu.Unlock()
		found[raftnode.Addresses{API: answer.GetAddress(), Raft: answer.GetRaftAddress()}] = true
	})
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

// whereToLook returns the addresses at which others try to reach a member: its own
// address, and the address where it listens. If its own address has a host name, the
// name stays, since DNS may fail for a moment. Only the port can then be different.
func whereToLook(own, listens string) []string {
	host, _, errOwn := net.SplitHostPort(own)
	_, port, errListens := net.SplitHostPort(listens)
	if _, noIP := netip.ParseAddr(host); noIP != nil && errOwn == nil && errListens == nil {
		listens = net.JoinHostPort(host, port)
	}
	return []string{own, listens}
}

// announce tells the cluster this member's addresses while no leader connects to it.
// The others cannot reach a member that moved until they know its new addresses. It
// returns an error if the cluster refuses the addresses.
func (m *Member) announce(ctx context.Context) (refused error) {
	var mu sync.Mutex
	at := m.raft.Addresses()
	m.callAll(ctx, m.otherMembers(), announceWithin, func(ctx context.Context, id string, client peerv1.PeerServiceClient) {
		_, err := client.Announce(ctx, &peerv1.AnnounceRequest{Member: m.identity.ID, Address: at.API, RaftAddress: at.Raft, Run: m.raft.RunID()})
		if err != nil {
			m.log.Debug("the addresses of this member were not announced", "to", id, "error", err)
		}
		if problem.Is(err, reasons.MemberExists) {
			mu.Lock()
			defer mu.Unlock()
			refused = &recordRefused{err}
		}
	})
	return refused
}

// callAll calls members at the same time and waits for all answers.
func (m *Member) callAll(ctx context.Context, members map[string]string, bound time.Duration, call func(context.Context, string, peerv1.PeerServiceClient)) {
	ctx, cancel := context.WithTimeout(ctx, bound)
	defer cancel()
	var calls sync.WaitGroup
	for id, address := range members {
		peer, err := m.peers.Client(address)
		if err != nil {
			continue // this member is stopping
		}
		calls.Go(func() { call(ctx, id, peer) })
	}
	calls.Wait()
}

// otherMembers returns the API addresses of the other members of the group, by id.
func (m *Member) otherMembers() map[string]string {
	out := map[string]string{}
	for _, s := range m.raft.Servers() {
		if s.ID == m.identity.ID {
			continue
		}
		address := m.machine.State().Member(s.ID).GetAddress()
		address = cmp.Or(address, m.keptPeers[s.ID])
		if address != "" {
			out[s.ID] = address
		}
	}
	return out
}

// party returns this member's identity.
func (m *Member) party() identity.Identity {
	return identity.Identity{Cluster: m.identity.ClusterName, Role: identity.Member, Name: m.identity.Name}
}

func (m *Member) uri() string {
	return m.party().URI()
}

// Address returns the address where agents and clients reach the member.
func (m *Member) Address() string { return m.listener.Addr().String() }

// raftAddress is the newest known Raft address of a member.
func (m *Member) raftAddress(id string) string {
	return m.machine.State().Member(id).GetRaftAddress()
}

func onlyLoopback(address string) error {
	if _, _, err := hostport.Split(address); err != nil {
		return fmt.Errorf("address %w", err)
	}
	if loopback.Address(address) {
		return nil
	}
	return fmt.Errorf("address %s is not loopback: without certificates only loopback is accepted; make some with `roster certs` and name them with --ca, --cert, --key", address)
}
