package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"roster/client/identity"
	"roster/fsm"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader"
	"roster/server/raftnode"
	"roster/server/reach"
	"roster/server/rpc"
	"roster/server/session"
	"roster/server/session/portwatch"
	"roster/server/status/survival"
	"roster/server/traffic/backends"
	"roster/server/traffic/dns"
	"roster/server/trust/authority"
)

// Member is one control-plane server.
type Member struct {
	cfg      Config
	log      *slog.Logger
	identity raftnode.Identity
	machine  *fsm.Machine
	raft     *raftnode.Node
	peers    *rpc.Peers
	leader   *rpc.LeaderClient
	hub      *session.Hub
	ports    *portwatch.Watcher
	backends backends.Source
	peer     *rpc.Peer
	loop     *leader.Loop
	grpc     *grpc.Server
	services rpc.Member
	listener net.Listener
	web      *web        // nil if the member has no HTTP port
	dns      *dns.Server // nil if the member has no DNS port
	dnsKey   []byte      // the file with the TSIG key, if the member can seal it
	survival *survival.Cache
	expiry   *authority.ExpiryWatcher
	// signer is nil if the certificates come from an external authority.
	signer *authority.Signer
	// recheckMu lets only one check of the open connections run at a time.
	recheckMu sync.Mutex
	recheck   *identity.Recheck
	// trust is the TrustHash of the certificate files. See HeartbeatAck.trust.
	trust    atomic.Uint32
	reach    *reach.Table
	refusals *refusals
	// storedPeers are the stored API addresses of the other members. They are used until a
	// leader has sent the members' records.
	storedPeers map[string]string
	// unreachableLogged keeps locate from logging the same warning repeatedly.
	unreachableLogged atomic.Bool

	leaderSeen leaderSeen

	abandoned atomic.Bool
}

// ID returns the member's own id.
func (m *Member) ID() string { return m.identity.ID }

// Started returns a channel that is closed when the member has read its data folder and
// answers. It needs no leader and no other member for that.
func (m *Member) Started() <-chan struct{} { return m.raft.Started() }

// Leader returns the id of the leader, if one is known.
func (m *Member) Leader() (string, bool) { return m.raft.Leader() }

// Address returns the address where agents and clients reach the member.
func (m *Member) Address() string { return m.listener.Addr().String() }

// State returns the newest state that this member has applied.
func (m *Member) State() *fsm.State { return m.machine.State() }

// Changed returns a channel that is closed when State returns something newer.
func (m *Member) Changed() <-chan struct{} { return m.machine.Changed() }

// party returns this member's identity.
func (m *Member) party() identity.Identity {
	return identity.Identity{Cluster: m.identity.ClusterName, Role: identity.Member, Name: m.identity.Name}
}

func (m *Member) uri() string { return m.party().URI() }

// currentRecord returns a member's record, or nil until a leader has confirmed this member's log.
// Before that, the state is that of the last snapshot, and its addresses may be older than
// storedPeers and the Raft configuration.
func (m *Member) currentRecord(id string) *v1.Member {
	if m.raft.CommitIndex() == 0 {
		return nil
	}
	return m.machine.State().Member(id)
}

// raftAddress implements raftnode.Config.ResolvePeer.
func (m *Member) raftAddress(id string) string {
	return m.currentRecord(id).GetRaftAddress()
}

// otherMembers returns the API addresses of the other members of the group, by id.
func (m *Member) otherMembers() map[string]string {
	out := map[string]string{}
	for _, s := range m.raft.Servers() {
		address := cmp.Or(m.currentRecord(s.ID).GetAddress(), m.storedPeers[s.ID], m.machine.State().Member(s.ID).GetAddress())
		if s.ID != m.identity.ID && address != "" {
			out[s.ID] = address
		}
	}
	return out
}

// newAPIServer returns a gRPC server with all services. inner is true for the in-memory
// server that only the HTTP port calls.
func (m *Member) newAPIServer(config *tls.Config, inner bool) *grpc.Server {
	server := rpc.NewServer(rpc.ServerConfig{
		TLS: config, Secure: m.cfg.secure(), Inner: inner, ClusterName: m.identity.ClusterName,
		Machine: m.machine, Leaderless: m.raft.Leaderless, Refused: m.refusals.note, Logger: m.log,
		Member: &m.services, CheckMemberCall: m.services.CheckMemberCall, LocalUsers: m.cfg.Network.Users,
	})
	rpc.Register(server, m.services)
	v1.RegisterDebugServiceServer(server, debugServer{m: m})
	return server
}

// proposeAsLeader writes a command in this member's name. It fails if another member leads.
func (m *Member) proposeAsLeader(ctx context.Context, command proto.Message) (*storev1.Result, error) {
	return rpc.Local{Raft: m.raft}.Propose(ctx, m.uri(), "", fsm.Command(command))
}

// askMembers calls members at the same time, and waits for all of them. The keys of all three
// maps are member ids.
func askMembers[A any](ctx context.Context, peers *rpc.Peers, addresses map[string]string, timeout time.Duration,
	call func(ctx context.Context, id string, peer peerv1.PeerServiceClient) (A, error),
) (answers map[string]A, failures map[string]error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	answers, failures = map[string]A{}, map[string]error{}
	var mu sync.Mutex
	var calls sync.WaitGroup
	for id, address := range addresses {
		peer, err := peers.Client(address)
		if err != nil {
			continue // this member is stopping
		}
		calls.Go(func() {
			answer, err := call(ctx, id, peer)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failures[id] = err
			} else {
				answers[id] = answer
			}
		})
	}
	calls.Wait()
	return answers, failures
}

// waitForChange waits until changed is closed, ctx ends, or the timeout has passed.
func waitForChange(ctx context.Context, changed <-chan struct{}, timeout time.Duration) {
	select {
	case <-ctx.Done():
	case <-changed:
	case <-time.After(timeout):
	}
}
