package rpc

import (
	"context"
	"net/netip"
	"slices"

	"google.golang.org/grpc/codes"

	"roster/fsm"
	"roster/fsm/planner"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
	"roster/server/status/doctor"
	"roster/server/trust/auth"
)

// doctorServer implements DoctorService.
type doctorServer struct {
	v1.UnimplementedDoctorServiceServer
	Member
	cluster *Cluster
}

// checklistOf returns the checklist for a status and its state.
func (m *Member) checklistOf(state *fsm.State, s *v1.Status) []*v1.ChecklistItem {
	return doctor.Checklist(doctor.Input{State: state, Status: s, Setups: m.Peer.allSetups()})
}

// GetChecklist implements DoctorService.
func (d *doctorServer) GetChecklist(ctx context.Context, r *v1.GetChecklistRequest) (*v1.GetChecklistResponse, error) {
	if _, err := d.read(ctx, r.GetStale()); err != nil {
		return nil, err
	}
	state, s, err := d.cluster.compute(ctx, r.GetStale(), func(state *fsm.State) *v1.Survival { return d.survivalNow(ctx, state) })
	if err != nil {
		return nil, err
	}
	items := d.checklistOf(state, s)
	return &v1.GetChecklistResponse{Items: items, OpenItems: doctor.CountOpen(items), Index: state.Index()}, nil
}

// survivalNow does not wait for the answer that the member computes in the background. It returns nil if the
// member is too busy.
func (d *doctorServer) survivalNow(ctx context.Context, state *fsm.State) *v1.Survival {
	if known := d.Survival(state); known != nil || state.Effective() == nil {
		return known
	}
	found, _ := runQueued(ctx, d.Queries, func() (*v1.Survival, error) {
		return planner.Cluster(state, d.effective(state), d.Leader.timeOf(state)).Survivability(), nil
	})
	if found != nil && d.NoteSurvival != nil {
		d.NoteSurvival(state, found)
	}
	return found
}

// AcceptItems implements DoctorService.
func (d *doctorServer) AcceptItems(ctx context.Context, r *v1.AcceptItemsRequest) (*v1.AcceptItemsResponse, error) {
	list, err := d.GetChecklist(ctx, &v1.GetChecklistRequest{})
	if err != nil {
		return nil, err
	}
	acceptances, refusal := doctor.Accept(list.GetItems(), r.GetItems(), r.GetReason())
	if refusal != nil {
		code := codes.FailedPrecondition
		if refusal.GetCode() == reasons.NoSuchItem {
			code = codes.NotFound
		}
		return nil, rpcerror.FromRefusal(&storev1.Refusal{Code: uint32(code), Reason: refusal})
	}
	result, err := d.Leader.write(ctx, r.GetRequestId(), &storev1.AcceptItems{Acceptances: acceptances})
	if err != nil {
		return nil, err
	}
	return &v1.AcceptItemsResponse{Index: result.GetIndex()}, nil
}

// WithdrawItems implements DoctorService.
func (d *doctorServer) WithdrawItems(ctx context.Context, r *v1.WithdrawItemsRequest) (*v1.WithdrawItemsResponse, error) {
	result, err := d.Leader.write(ctx, r.GetRequestId(), &storev1.WithdrawItems{Items: r.GetItems()})
	if err != nil {
		return nil, err
	}
	return &v1.WithdrawItemsResponse{Index: result.GetIndex()}, nil
}

// ConfirmBackup implements DoctorService.
func (d *doctorServer) ConfirmBackup(ctx context.Context, r *v1.ConfirmBackupRequest) (*v1.ConfirmBackupResponse, error) {
	state, err := d.read(ctx, false)
	if err != nil {
		return nil, err
	}
	caller := auth.AddressOf(ctx)
	if mayHaveMember(ctx, state, caller) {
		return &v1.ConfirmBackupResponse{}, nil
	}
	if _, err := d.Leader.write(ctx, r.GetRequestId(), &storev1.NoteBackup{Kind: r.GetKind(), Address: caller.String()}); err != nil {
		return nil, err
	}
	return &v1.ConfirmBackupResponse{Counts: true}, nil
}

// mayHaveMember reports whether a caller's address may be that of a member's host.
func mayHaveMember(ctx context.Context, state *fsm.State, caller netip.Addr) bool {
	if !caller.IsValid() || caller.IsLoopback() {
		return true
	}
	for _, spellings := range machinesOf(ctx, slices.Concat(slice.Map(state.Members(), memberHosts)...)) {
		if slices.Contains(spellings, caller.String()) {
			return true
		}
	}
	return false
}
