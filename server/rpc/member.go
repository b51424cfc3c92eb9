package rpc

import (
	"context"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"

	"roster/client/identity"
	"roster/fsm"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
	"roster/server/rpc/rpcerror"
	"roster/server/session"
	"roster/server/traffic/backends"
	"roster/server/trust/authority"
	"roster/server/trust/party"
)

// Member has the parts of a member that its gRPC services use.
type Member struct {
	Self    string
	Name    string
	Leader  *LeaderClient
	Machine *fsm.Machine
	Raft    *raftnode.Node
	Peers   *Peers
	Hub     *session.Hub
	Peer    *Peer
	// WithTimings applies the shorter timings of roster dev to a topology. It may be nil.
	WithTimings func(*v1.Topology) *v1.Topology
	// Dev means that the member runs in roster dev.
	Dev bool
	// OpenToHost is as in status.Input.
	OpenToHost bool
	// ReadableKeys returns that field of status.Input. It may be nil.
	ReadableKeys func() []string
	// Survival returns what is known about the losses that a state would survive.
	Survival func(*fsm.State) *v1.Survival
	// NoteSurvival stores such an answer. It may be nil.
	NoteSurvival func(*fsm.State, *v1.Survival)
	// Queries is the queue for what-if queries. All servers of a member share it.
	Queries *QueryQueue
	// Signer issues certificates. It is nil if the cluster's authority is external.
	Signer *authority.Signer
	// Expiry knows the certificates that this member has seen. It may be nil.
	Expiry *authority.ExpiryWatcher
	// Backends has the rule of who gets clients. It may be nil.
	Backends *backends.Source
}

// read returns this member's state. The read is linearizable unless stale is set.
func (m *Member) read(ctx context.Context, stale bool) (*fsm.State, error) {
	if !stale {
		if err := m.Leader.Fresh(ctx); err != nil {
			return nil, toStatus(err)
		}
	}
	return m.Machine.State(), nil
}

// effective returns the topology in force with the member's own timings.
func (m *Member) effective(state *fsm.State) *v1.Topology {
	if m.WithTimings == nil {
		return state.Effective()
	}
	return m.WithTimings(state.Effective())
}

// joinCalls are the calls that `roster join` makes with the certificate of the new member.
var joinCalls = []string{
	v1.ClusterService_JoinMember_FullMethodName, v1.ClusterService_GetStatus_FullMethodName, v1.ClusterService_ListMembers_FullMethodName,
}

// CheckMemberCall returns an error if a caller with a member certificate may not call a
// method of the public API. Only current members have all rights of that role. Other
// owners of such a certificate may only join. PeerService has its own checks, since members
// call each other before they know who the members are.
//
// Root on a member's host also needs that member to be current. A removed member that is cut off
// goes on renewing root's certificate, and no revocation covers the new one.
func (m *Member) CheckMemberCall(ctx context.Context, who identity.Identity, method string) error {
	isOwn := who.Role == identity.Member && who.Name == m.Name || who == identity.RootOf(who.Cluster, m.Name)
	if !strings.HasPrefix(method, "/roster.v1.") || isOwn || m.refuseMemberCall(who, method) == nil {
		return nil
	}
	// The member's record or the use of its token may be in the log, and not applied here yet.
	if err := m.Leader.Fresh(ctx); err != nil {
		return toStatus(err)
	}
	return m.refuseMemberCall(who, method)
}

func (m *Member) refuseMemberCall(who identity.Identity, method string) error {
	member, isRoot := who.RootsMember()
	switch state := m.Machine.State(); {
	case isRoot && party.IsMember(state, member):
		return nil
	case isRoot:
		return rpcerror.New(codes.Unauthenticated, rpcerror.Revoked, "%s is no longer a member, so root on its host is no admin; fix: use another member's host", member)
	case party.IsMember(state, who.Name):
		return nil
	case m.Signer != nil && party.Former(state, who.Name):
		return rpcerror.New(codes.Unauthenticated, rpcerror.Revoked,
			"the certificate of %s is from before the last restore or recovery; fix: run `roster join` with a new token and an empty data folder", who)
	case slices.Contains(joinCalls, method):
		return nil
	}
	return notAMember(who)
}

func notAMember(who identity.Identity) error {
	return rpcerror.New(codes.PermissionDenied, rpcerror.WrongRole, "%s is not a member of this cluster: `roster member list` shows the members", who)
}
