package rpc

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	grpcstatus "google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
	"roster/server/rpc/rpcerror"
	"roster/server/status"
	"roster/server/status/doctor"
	"roster/server/trust/auth"
)

// Cluster implements ClusterService.
type Cluster struct {
	v1.UnimplementedClusterServiceServer
	Member

	status status.Cache
}

// GetStatus implements ClusterService. If there is no leader, or if this member lags,
// it returns what this member knows, and marks the answer as stale. See also stale.go.
func (c *Cluster) GetStatus(ctx context.Context, r *v1.GetStatusRequest) (*v1.GetStatusResponse, error) {
	state, s, err := c.compute(ctx, r.GetStale(), c.Survival)
	if err != nil {
		return nil, err
	}
	if !c.Dev {
		s.OpenItems = new(doctor.CountOpen(c.checklistOf(state, s)))
	}
	return &v1.GetStatusResponse{AllowedCalls: auth.AllowedCalls(ctx), Status: s}, nil
}

// compute returns the status, and the state that it is about.
func (c *Cluster) compute(ctx context.Context, askNobody bool, survival func(*fsm.State) *v1.Survival) (*fsm.State, *v1.Status, error) {
	stale := askNobody
	askLeader := true
	if !stale {
		err := toStatus(c.Leader.Fresh(ctx))
		switch {
		case rpcerror.Is(err, rpcerror.NoLeader):
			// This member may be unable to reach a leader that still leads the others.
			leader, known := c.Raft.Leader()
			stale, askLeader = true, known && len(c.unreachedBy(leader)) > 0
		case grpcstatus.Code(err) == codes.Unavailable:
			stale = true
		case err != nil:
			return nil, nil, err
		}
	}
	var contacts map[string]status.Contact
	var refusedNodes []string
	conflicts := conflictsOf(c.Raft)
	leader := ""
	if askLeader {
		leader, _ = c.Raft.Leader()
	}
	switch {
	case askNobody:
		contacts = c.ownContacts()
	case askLeader:
		contacts, conflicts, refusedNodes = c.contacts(ctx, leader)
	default:
		contacts = c.reached(ctx)
	}
	state := c.Machine.State()
	faults, warnings := c.Peer.Secondaries.Problems(state, stale, time.Now())
	s := c.status.Compute(status.Input{
		State: state, Effective: c.effective(state), Survival: survival(state), Now: c.Leader.timeOf(state), Leader: leader, AnsweredBy: c.Self,
		Stale: stale, Term: c.Raft.Term(), Voters: c.voters(), Dev: c.Dev, OpenToHost: c.OpenToHost, ReadableKeys: c.readableKeys(),
		Contacts: contacts, Conflicts: conflicts, Unrecorded: c.unrecorded(), Pace: PaceOf(c.Raft), UnreachedBy: c.unreachedBy, Runs: c.runs,
		RefusedNodes:    append(refusedNodes, c.Hub.RefusedNodes()...),
		MissingMetrics:  c.Hub.MissingMetrics(),
		Capped:          c.Hub.CappedFigures(),
		Uneven:          c.Hub.UnevenSessions(),
		Overloaded:      c.Hub.OverloadedNodes(),
		SecondaryFaults: faults, SecondaryWarnings: warnings,
	})
	if age, known := c.stateAge(); stale && known {
		s.Age = durationpb.New(age)
	}
	return state, s, nil
}

func (c *Cluster) readableKeys() []string {
	if c.ReadableKeys == nil {
		return nil
	}
	return c.ReadableKeys()
}

// GetPastStatus implements ClusterService.
func (c *Cluster) GetPastStatus(ctx context.Context, r *v1.GetPastStatusRequest) (*v1.GetPastStatusResponse, error) {
	state, err := c.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	return runQueued(ctx, c.Leader.plans, func() (*v1.GetPastStatusResponse, error) { return status.Past(state, r, c.Leader.timeOf(state)), nil })
}

func (c *Cluster) voters() []string { return c.Raft.Voters() }

// ListMembers implements ClusterService.
func (c *Cluster) ListMembers(ctx context.Context, r *v1.ListMembersRequest) (*v1.ListMembersResponse, error) {
	state, err := c.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	leader, _ := c.Raft.Leader()
	voters := c.voters()
	contacts := c.ownContacts()
	if !r.GetStale() {
		contacts, _, _ = c.contacts(ctx, leader)
	}
	var members []*v1.Member
	for _, m := range state.Members() {
		shown := proto.CloneOf(m)
		shown.Leader = m.GetId() == leader
		shown.Voter = slices.Contains(voters, m.GetId())
		shown.State, shown.SilentDuration = status.Shown(contacts, m)
		shown.UnreachedBy = c.unreachedBy(m.GetId())
		members = append(members, shown)
	}
	members, next, err := pageOf(members, (*v1.Member).GetId, r)
	return &v1.ListMembersResponse{Members: members, Index: state.Index(), NextPageToken: next}, err
}

// SnapshotMember implements ClusterService.
func (c *Cluster) SnapshotMember(ctx context.Context, _ *v1.SnapshotMemberRequest) (*v1.SnapshotMemberResponse, error) {
	index, size, err := c.Raft.Snapshot(ctx)
	if err == nil && c.Peer.Nightly != nil {
		c.Peer.Nightly.SaveIfDue() // an operator who has repaired the disk need not wait
	}
	return &v1.SnapshotMemberResponse{Index: index, SizeBytes: uint64(size)}, toStatus(err)
}

// PaceOf returns a member's recent measurements of leader changes and response times.
func PaceOf(raft *raftnode.Node) status.Pace {
	changes, slowest := raft.Pace()
	return status.Pace{Changes: changes, Window: raftnode.StabilityWindow, Slowest: slowest, Flags: raftnode.FittingProfile(slowest)}
}

// chunkSize is how many bytes of a snapshot are in one message. By default, gRPC
// clients accept far larger messages.
const chunkSize = 256 << 10

// SaveSnapshot implements ClusterService. It streams the state as it was at the start of
// the call. A slow download does not block writes.
func (c *Cluster) SaveSnapshot(r *v1.SaveSnapshotRequest, stream v1.ClusterService_SaveSnapshotServer) error {
	ctx := stream.Context()
	// A member that has just started has nothing worth saving yet.
	if err := waitForCluster(ctx, c.Machine); err != nil {
		return toStatus(err)
	}
	if _, err := c.read(ctx, r.GetStale()); err != nil {
		return err
	}
	// Write an audit event. A stale snapshot is allowed without it if there is no leader.
	access := &storev1.NoteAccess{Kind: fsm.EventSnapshotSaved, Address: auth.SourceOf(ctx)}
	if _, err := c.Leader.writeOnce(ctx, access); err != nil && !(r.GetStale() && grpcstatus.Code(err) == codes.Unavailable) {
		return err
	}
	snapshot := c.Machine.Snapshot()
	out := &chunkWriter{stream: stream, index: snapshot.Index()}
	_, err := snapshot.WriteTo(out)
	return toStatus(err)
}

// chunkWriter is an io.Writer that sends the written bytes in messages.
type chunkWriter struct {
	stream grpc.ServerStreamingServer[v1.SaveSnapshotResponse]
	index  uint64 // sent only in the first message
}

func (p *chunkWriter) Write(b []byte) (written int, err error) {
	for data := range slices.Chunk(b, chunkSize) {
		// Send does not keep data after it returns, so no copy is needed.
		if err := p.stream.Send(&v1.SaveSnapshotResponse{Data: data, Index: p.index}); err != nil {
			return written, err
		}
		written, p.index = written+len(data), 0
	}
	return written, nil
}
