package rpc

import (
	"context"

	"roster/fsm"
	v1 "roster/proto/roster/v1"
	"roster/server/authority"
	"roster/server/expiry"
	"roster/server/internal/backends"
	"roster/server/raftnode"
	"roster/server/session"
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
	// Survival returns what is known about the losses that a state would survive.
	Survival func(*fsm.State) *v1.Survival
	// Queries is the queue for what-if queries. All servers of a member share it.
	Queries *QueryQueue
	// Signer issues certificates. It is nil if the cluster's authority is external.
	Signer *authority.Signer
	// Expiry knows the certificates that this member has seen. It may be nil.
	Expiry *expiry.Watcher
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
