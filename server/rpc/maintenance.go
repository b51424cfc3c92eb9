package rpc

import (
	"context"
	"path"
	"strings"
	"time"

	"google.golang.org/grpc/codes"

	"roster/fsm"
	"roster/fsm/schema"
	"roster/internal/diagnosis"
	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/auth"
)

// maintenances implements MaintenanceService.
type maintenances struct {
	v1.UnimplementedMaintenanceServiceServer
	Member
	members leader.Members
}

// PlanMaintenance implements MaintenanceService.
func (s *maintenances) PlanMaintenance(ctx context.Context, r *v1.PlanMaintenanceRequest) (*v1.PlanMaintenanceResponse, error) {
	state, err := s.read(ctx, false)
	if err != nil {
		return nil, err
	}
	return s.plan(ctx, state, r.GetNodes(), r.GetSettings())
}

func (s *maintenances) plan(ctx context.Context, state *fsm.State, selectors []string, asked *v1.MaintenanceSettings) (*v1.PlanMaintenanceResponse, error) {
	settings, err := maintenance.Settings(asked)
	if err != nil {
		return nil, rpcerror.Invalid("%s", err)
	}
	if refused := state.RefuseNewerSchema(fsm.Command(&storev1.StartMaintenance{Settings: settings})); refused != nil {
		return nil, rpcerror.FromRefusal(refused.GetRefusal())
	}
	nodes, err := selectNodes(state, selectors)
	if err != nil {
		return nil, err
	}
	plan, err := runQueued(ctx, s.Queries, func() (*v1.PlanMaintenanceResponse, error) {
		return leader.PlanMaintenance(ctx, state, s.effective(state), s.members, s.figuresFor(ctx, state.PoolSizes()), nodes, settings, s.Leader.timeOf(state)), nil
	})
	return plan, toStatus(err)
}

// StartMaintenance implements MaintenanceService.
func (s *maintenances) StartMaintenance(ctx context.Context, r *v1.StartMaintenanceRequest) (*v1.StartMaintenanceResponse, error) {
	state, err := s.read(ctx, false)
	if err != nil {
		return nil, err
	}
	// A repeated request would find its own maintenance in the way.
	if stored := state.StoredResult(auth.Caller(ctx).URI(), r.GetRequestId()); stored != nil && stored.GetIndex() == state.Maintenance().GetId() {
		return &v1.StartMaintenanceResponse{Run: stored.GetIndex()}, nil
	}
	plan, err := s.plan(ctx, state, r.GetNodes(), r.GetSettings())
	if err != nil {
		return nil, err
	}
	if against := plan.GetObstacles(); len(against) > 0 {
		why := against[0]
		if why.GetCode() != reasons.MaintenanceActive {
			why = reasons.With(reasons.New(reasons.MaintenanceBlocked), against[:min(len(against), 10)]...)
		}
		return nil, precondition(why)
	}
	open := slice.Filter(plan.GetNodes(), func(id string) bool { return maintenance.LeftOpen(state.Maintenance(), state.Node(id)) })
	if why := maintenance.AgainstTakeOver(state.Maintenance(), auth.Caller(ctx).URI(), open); why != nil && !r.GetTakeOver() {
		return nil, precondition(why)
	}
	command := leader.StartOfMaintenance(state, plan, r.GetReason())
	command.Program = programName(state, r.GetProgram())
	result, err := s.Leader.write(ctx, r.GetRequestId(), command)
	return &v1.StartMaintenanceResponse{Run: result.GetIndex()}, err
}

// programName returns what the events say about a caller's command. Its arguments may have secrets, so only its
// first word counts. An older schema has no place for it.
func programName(state *fsm.State, program string) string {
	words := strings.Fields(program)
	if len(words) == 0 || state.Cluster().GetSchema() < schema.Sixth {
		return ""
	}
	return diagnosis.OneLine(path.Base(words[0]), fsm.MaxText)
}

// GetMaintenance implements MaintenanceService.
func (s *maintenances) GetMaintenance(ctx context.Context, r *v1.GetMaintenanceRequest) (*v1.GetMaintenanceResponse, error) {
	state, err := s.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	return &v1.GetMaintenanceResponse{Maintenance: maintenance.Shown(state.Maintenance(), state.Node, s.Leader.timeOf(state)), Index: state.Index()}, nil
}

// askEvery is how often a caller's questions are written to the log while no phase changes.
const askEvery = 3 * time.Second

// NextMaintenanceNodes implements MaintenanceService.
func (s *maintenances) NextMaintenanceNodes(ctx context.Context, r *v1.NextMaintenanceNodesRequest) (*v1.NextMaintenanceNodesResponse, error) {
	if r.GetRun() == 0 {
		return nil, rpcerror.Invalid("run is missing; fix: send the number that StartMaintenance or ResumeMaintenance returned")
	}
	state, err := s.read(ctx, false)
	if err != nil {
		return nil, err
	}
	m, now := state.Maintenance(), s.Leader.timeOf(state)
	switch {
	case m.GetRun() < r.GetRun():
		return nil, precondition(reasons.New(reasons.NoMaintenance, "run", reasons.Number(r.GetRun())))
	case m.GetRun() != r.GetRun():
		return nil, precondition(reasons.New(reasons.MaintenanceResumed, "actor", m.GetActor()))
	case !maintenance.Active(m):
	case r.GetLeave() || !maintenance.Asked(m, now.Add(maintenance.ConnectedFor-askEvery)):
		if _, err := s.Leader.writeOnce(ctx, &storev1.AskMaintenance{Run: r.GetRun(), Leave: r.GetLeave()}); err != nil && !rpcerror.Is(err, reasons.NoMaintenance) {
			return nil, err
		}
	}
	answer := &v1.NextMaintenanceNodesResponse{Maintenance: maintenance.Shown(state.Maintenance(), state.Node, now)}
	if maintenance.Active(m) {
		answer.Maintenance.Connected = !r.GetLeave()
		answer.Nodes, answer.UndoNodes = maintenance.Orders(m)
	}
	return answer, nil
}

// ReportMaintenanceNode implements MaintenanceService.
func (s *maintenances) ReportMaintenanceNode(ctx context.Context, r *v1.ReportMaintenanceNodeRequest) (*v1.ReportMaintenanceNodeResponse, error) {
	result, err := s.Leader.write(ctx, r.GetRequestId(), &storev1.ReportMaintenance{
		Run: r.GetRun(), Node: r.GetNode(), Outcome: r.GetOutcome(), NoReboot: r.GetNoReboot(), Detail: diagnosis.OneLine(r.GetDetail(), fsm.MaxText),
	})
	return &v1.ReportMaintenanceNodeResponse{Index: result.GetIndex()}, err
}

// ResumeMaintenance implements MaintenanceService.
func (s *maintenances) ResumeMaintenance(ctx context.Context, r *v1.ResumeMaintenanceRequest) (*v1.ResumeMaintenanceResponse, error) {
	state, err := s.read(ctx, false)
	if err != nil {
		return nil, err
	}
	// The owner learns of a later grant only by asking, and Apply refuses a resume beside a caller who asks.
	m, user := state.Maintenance(), auth.Caller(ctx).URI()
	why := maintenance.AgainstTakeOver(m, user, maintenance.OpenGrants(m))
	if why != nil && !r.GetTakeOver() && maintenance.Active(m) && state.StoredResult(user, r.GetRequestId()) == nil {
		if maintenance.Connected(m, s.Leader.timeOf(state)) {
			why = reasons.New(reasons.MaintenanceConnected, "actor", m.GetActor())
		}
		return nil, precondition(why)
	}
	result, err := s.Leader.write(ctx, r.GetRequestId(), &storev1.ResumeMaintenance{Id: r.GetId(), Program: programName(state, r.GetProgram())})
	return &v1.ResumeMaintenanceResponse{Run: result.GetIndex()}, err
}

// AbortMaintenance implements MaintenanceService.
func (s *maintenances) AbortMaintenance(ctx context.Context, r *v1.AbortMaintenanceRequest) (*v1.AbortMaintenanceResponse, error) {
	result, err := s.Leader.write(ctx, r.GetRequestId(), &storev1.AbortMaintenance{Reason: r.GetReason()})
	return &v1.AbortMaintenanceResponse{Index: result.GetIndex()}, err
}

// precondition returns the error for a request that the state does not allow.
func precondition(why *v1.Reason) error {
	return rpcerror.FromRefusal(&storev1.Refusal{Code: uint32(codes.FailedPrecondition), Reason: why})
}

// MaintenanceMembers returns what a maintenance must know about the members, as m sees them.
func MaintenanceMembers(m Member) leader.Members { return maintenanceMembers{&Cluster{Member: m}} }

type maintenanceMembers struct{ c *Cluster }

func (m maintenanceMembers) Voters() []string { return m.c.voters() }

func (m maintenanceMembers) Leader() string {
	id, _ := m.c.Raft.Leader()
	return id
}

func (m maintenanceMembers) Unavailable(ctx context.Context, members []string) []string {
	return m.c.unavailable(ctx, members)
}

func (maintenanceMembers) On(ctx context.Context, state *fsm.State, nodes ...*v1.Node) []string {
	return slice.Map(membersOn(ctx, state, nodes...), (*v1.Member).GetId)
}

func (m maintenanceMembers) HandOver(ctx context.Context, member string) error {
	return m.c.Raft.Transfer(ctx, member)
}
