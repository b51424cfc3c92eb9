package rpc

import (
	"context"
	"slices"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"roster/client/identity"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
	"roster/server/leader"
	"roster/server/nightly"
	"roster/server/raftnode"
	"roster/server/reach"
	"roster/server/rpc/rpcerror"
	"roster/server/traffic/dns"
	"roster/server/trust/auth"
	"roster/server/trust/party"
)

// Peer implements PeerService, which other members call. A member may act only in its own
// name, or forward the commands of callers that it has checked.
type Peer struct {
	peerv1.UnimplementedPeerServiceServer
	// Self is this member's id.
	Self   string
	Raft   *raftnode.Node
	Leader *LeaderClient
	Peers  *Peers
	// Table records which members can reach which others.
	Table *reach.Table
	// DNS is nil if the member has no DNS port. Secondaries has the reports of all members.
	DNS         *dns.Server
	Secondaries dns.Secondaries
	// Nightly saves this member's snapshots. It may be nil. Setups has the reports of the other members.
	Nightly *nightly.Saver
	Setups  Setups
	// Recheck closes the connections of revoked certificates. It may be nil.
	Recheck func()

	mu       sync.Mutex
	liveness *leader.Liveness
	lost     <-chan struct{}
}

// Lead makes Relay accept session reports and store them in view, until lost is closed.
func (p *Peer) Lead(view *leader.Liveness, lost <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.liveness, p.lost = view, lost
}

// Follow makes Relay refuse new streams, since this member no longer leads.
func (p *Peer) Follow() { p.Lead(nil, nil) }

// Propose implements PeerService.
func (p *Peer) Propose(ctx context.Context, r *peerv1.ProposeRequest) (*peerv1.ProposeResponse, error) {
	if err := p.requireCurrentMember(ctx); err != nil {
		return nil, err
	}
	if err := p.checkForwarded(ctx, r.GetEnvelopes()); err != nil {
		return nil, err
	}
	results, err := p.Leader.ProposeHere(ctx, r.GetEnvelopes())
	return &peerv1.ProposeResponse{Results: results}, toStatus(err)
}

// ReadIndex implements PeerService.
func (p *Peer) ReadIndex(ctx context.Context, _ *peerv1.ReadIndexRequest) (*peerv1.ReadIndexResponse, error) {
	index, term, err := p.Raft.ReadIndex(ctx)
	return &peerv1.ReadIndexResponse{Index: index, Term: term}, toStatus(err)
}

// Membership implements PeerService.
func (p *Peer) Membership(ctx context.Context, r *peerv1.MembershipRequest) (*peerv1.MembershipResponse, error) {
	if err := p.requireCurrentMember(ctx); err != nil {
		return nil, err
	}
	return &peerv1.MembershipResponse{}, toStatus(changeHere(ctx, p.Raft, r))
}

// Promote implements PeerService. It gives a member its vote if the member is at most
// promoteWithin entries behind the leader's commit index.
func (p *Peer) Promote(ctx context.Context, r *peerv1.PromoteRequest) (*peerv1.PromoteResponse, error) {
	commit, _, err := p.Raft.ReadIndex(ctx)
	if err != nil {
		return nil, toStatus(err)
	}
	answer := &peerv1.PromoteResponse{CommitIndex: commit}
	if !caughtUp(r.GetAppliedIndex(), commit) {
		return answer, nil
	}
	if _, err := p.ownRecord(ctx, r.GetMember()); err != nil {
		return nil, err
	}
	if err := p.Raft.Promote(ctx, r.GetMember()); err != nil {
		return nil, toStatus(err)
	}
	answer.Promoted = true
	return answer, nil
}

// promoteWithin is how many entries a member may lack and still count as caught up.
// The leader can send that many in one message.
const promoteWithin = 64

func caughtUp(applied, commit uint64) bool { return applied+promoteWithin >= commit }

// ownReports is a relay stream that fails if the caller claims to be another member.
type ownReports struct {
	peerv1.PeerService_RelayServer
	peer *Peer
}

func (s *ownReports) Recv() (*peerv1.RelayRequest, error) {
	m, err := s.PeerService_RelayServer.Recv()
	if err != nil || !m.GetFull() { // only full reports name the member
		return m, err
	}
	_, err = s.peer.ownRecord(s.Context(), m.GetMember())
	return m, err
}

// Relay implements PeerService.
func (p *Peer) Relay(stream peerv1.PeerService_RelayServer) error {
	if err := p.requireCurrentMember(stream.Context()); err != nil {
		return err
	}
	p.mu.Lock()
	view, lost := p.liveness, p.lost
	p.mu.Unlock()
	if view == nil {
		return toStatus(raftnode.ErrNotLeader)
	}
	done := make(chan error, 1)
	go func() { done <- view.Receive(&ownReports{stream, p}) }()
	select {
	case err := <-done:
		return err
	case <-lost:
		// When Relay returns, the stream ends, and Receive returns too.
		return rpcerror.New(codes.Unavailable, rpcerror.NotLeader, "this member lost the lead")
	}
}

// HashState implements PeerService. It waits until this member has applied the entry. The
// hash is computed here instead of in Apply, where it would delay later entries.
func (p *Peer) HashState(ctx context.Context, r *peerv1.HashStateRequest) (*peerv1.HashStateResponse, error) {
	if err := p.Raft.WaitApplied(ctx, r.GetIndex()); err != nil {
		return nil, toStatus(err)
	}
	state := p.Leader.machine.Compared()
	if state == nil || state.Index() != r.GetIndex() {
		return nil, rpcerror.New(codes.NotFound, rpcerror.Compacted, "this member has not kept the state of index %d", r.GetIndex())
	}
	return &peerv1.HashStateResponse{Hash: state.Hash()}, nil
}

// requireCurrentMember returns an error if the caller has a member certificate but no
// member record, for example because it was removed.
func (p *Peer) requireCurrentMember(ctx context.Context) error {
	who := auth.Caller(ctx)
	if who.Role != identity.Member || party.IsMember(p.Leader.machine.State(), who.Name) {
		return nil // with certificates, package auth has already refused other roles
	}
	// The record may be in the log, and not applied here yet.
	if err := p.Leader.Fresh(ctx); err != nil {
		return toStatus(err)
	}
	if !party.IsMember(p.Leader.machine.State(), who.Name) {
		return notAMember(who)
	}
	return nil
}

// checkForwarded keeps a member from forging the record of another voter. A forwarded
// PutMember must not rename that voter. Other changes are accepted only if the voter
// answers with its own certificate at the address in the new record.
func (p *Peer) checkForwarded(ctx context.Context, envelopes []*storev1.Envelope) error {
	who := auth.Caller(ctx)
	if who.Role != identity.Member {
		return nil // without certificates
	}
	for _, e := range envelopes {
		wanted := e.GetCommand().GetPutMember().GetMember()
		record := p.Leader.machine.State().Member(wanted.GetId())
		if record == nil || record.GetName() == who.Name && wanted.GetName() == who.Name || !slices.Contains(p.Raft.Voters(), record.GetId()) {
			continue
		}
		same := proto.CloneOf(wanted)
		same.Index = record.GetIndex()
		if wanted.GetName() != record.GetName() || !proto.Equal(same, record) && !p.isAt(ctx, record, wanted.GetAddress()) {
			return rpcerror.New(codes.PermissionDenied, rpcerror.WrongRole,
				"%s may not change the record of member %s: only that member may, and it does not answer at %s", who, record.GetName(), wanted.GetAddress())
		}
	}
	return nil
}
