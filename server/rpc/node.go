package rpc

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/pause"
	"roster/proto/readable"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
	"roster/server/rpc/values"
	"roster/server/status"
	"roster/server/trust/auth"
)

// Nodes implements NodeService.
type Nodes struct {
	v1.UnimplementedNodeServiceServer
	Member
	Members voterStatus
}

// ListNodes implements NodeService.
func (n *Nodes) ListNodes(ctx context.Context, r *v1.ListNodesRequest) (*v1.ListNodesResponse, error) {
	state, err := n.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	nodes, next, err := pageOf(state.Nodes(), (*v1.Node).GetId, r)
	return &v1.ListNodesResponse{Nodes: nodes, Index: state.Index(), NextPageToken: next}, err
}

// GetNode implements NodeService.
func (n *Nodes) GetNode(ctx context.Context, r *v1.GetNodeRequest) (*v1.GetNodeResponse, error) {
	state, err := n.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	node := state.Node(r.GetId())
	if node == nil {
		return nil, unknownNode(r.GetId())
	}
	return &v1.GetNodeResponse{Node: node, Index: state.Index(), Health: status.HealthOf(node)}, nil
}

// UpdateNode implements NodeService.
func (n *Nodes) UpdateNode(ctx context.Context, r *v1.UpdateNodeRequest) (*v1.UpdateNodeResponse, error) {
	if why := faultOf(r); why != "" {
		return nil, rpcerror.Invalid("%s", why)
	}
	result, err := n.Leader.write(ctx, r.GetRequestId(), updateCommand(r))
	return &v1.UpdateNodeResponse{Index: result.GetIndex(), Generation: result.GetGeneration()}, err
}

// faultOf describes the first value of an update that breaks a rule. It is empty if none does.
func faultOf(r *v1.UpdateNodeRequest) string {
	faults := values.Of(r.GetRegion(), r.GetZone(), r.GetSetLabels(), r.GetCapacity())
	if len(faults) == 0 {
		return ""
	}
	return readable.Line(fmt.Sprintf("node %s: %s", r.GetId(), faults[0]), 2*fsm.MaxText)
}

func updateCommand(r *v1.UpdateNodeRequest) *storev1.UpdateNode {
	return &storev1.UpdateNode{
		Id: r.GetId(), ExpectedGeneration: r.ExpectedGeneration, Region: r.Region, Zone: r.Zone,
		SetLabels: r.GetSetLabels(), RemoveLabels: r.GetRemoveLabels(), Capacity: r.Capacity,
	}
}

// UpdateNodes implements NodeService.
func (n *Nodes) UpdateNodes(ctx context.Context, r *v1.UpdateNodesRequest) (*v1.UpdateNodesResponse, error) {
	if len(r.GetUpdates()) == 0 || len(r.GetUpdates()) > fsm.MaxBatch {
		return nil, rpcerror.Invalid("updates holds %d changes: send 1 to %d", len(r.GetUpdates()), fsm.MaxBatch)
	}
	caller := auth.Caller(ctx).URI()
	envelopes := make([]*storev1.Envelope, 0, len(r.GetUpdates()))
	answer := &v1.UpdateNodesResponse{Results: make([]*v1.UpdateNodesResult, len(r.GetUpdates()))}
	var proposed []int // for each envelope, the number of its update
	for i, u := range r.GetUpdates() {
		if why := faultOf(u); why != "" {
			answer.Results[i] = &v1.UpdateNodesResult{Code: uint32(codes.InvalidArgument), Message: why}
			continue
		}
		proposed = append(proposed, i)
		envelopes = append(envelopes, &storev1.Envelope{Caller: caller, RequestId: u.GetRequestId(), Command: fsm.Command(updateCommand(u))})
	}
	if len(envelopes) == 0 {
		return answer, nil
	}
	results, err := n.Leader.ProposeAll(ctx, envelopes)
	if err != nil {
		return nil, toStatus(err)
	}
	for i, result := range results {
		answer.Results[proposed[i]] = &v1.UpdateNodesResult{
			Index: result.GetIndex(), Generation: result.GetGeneration(),
			Code: result.GetRefusal().GetCode(), Message: reasons.Text(result.GetRefusal().GetReason()),
		}
	}
	return answer, nil
}

// CordonNode implements NodeService.
func (n *Nodes) CordonNode(ctx context.Context, r *v1.CordonNodeRequest) (*v1.CordonNodeResponse, error) {
	result, err := n.Leader.write(ctx, r.GetRequestId(), &storev1.CordonNode{
		Id: r.GetId(), ExpectedGeneration: r.ExpectedGeneration, Cordoned: true, Reason: r.GetReason(),
	})
	return &v1.CordonNodeResponse{Index: result.GetIndex(), Generation: result.GetGeneration()}, err
}

// UncordonNode implements NodeService.
func (n *Nodes) UncordonNode(ctx context.Context, r *v1.UncordonNodeRequest) (*v1.UncordonNodeResponse, error) {
	result, err := n.Leader.write(ctx, r.GetRequestId(), &storev1.CordonNode{Id: r.GetId(), ExpectedGeneration: r.ExpectedGeneration})
	return &v1.UncordonNodeResponse{Index: result.GetIndex(), Generation: result.GetGeneration()}, err
}

// RemoveNode implements NodeService.
func (n *Nodes) RemoveNode(ctx context.Context, r *v1.RemoveNodeRequest) (*v1.RemoveNodeResponse, error) {
	if r.GetForce() && r.GetDrained() {
		return nil, rpcerror.Invalid("force and drained exclude each other; fix: set only one")
	}
	if !r.GetForce() {
		state, err := n.read(ctx, false)
		if err != nil {
			return nil, err
		}
		if mail := node.Stranded(state.Node(r.GetId())); mail != nil {
			return nil, rpcerror.New(codes.FailedPrecondition, reasons.MailStranded, "%s; if the mail is lost, add --force", reasons.Text(mail))
		}
	}
	result, err := n.Leader.write(ctx, r.GetRequestId(), &storev1.RemoveNode{Id: r.GetId(), ExpectedGeneration: r.ExpectedGeneration, Force: r.GetForce(), Drained: r.GetDrained()})
	return &v1.RemoveNodeResponse{Index: result.GetIndex()}, err
}

// writeNode proposes the command of a request that changes one node.
func (m *Member) writeNode(ctx context.Context, r interface {
	GetId() string
	GetRequestId() string
}, command proto.Message) (*storev1.Result, error) {
	if err := requireID("node", r.GetId()); err != nil {
		return nil, err
	}
	return m.Leader.write(ctx, r.GetRequestId(), command)
}

// longestDrain is the longest timeout that DrainNode accepts. A longer one is
// probably a typing error.
const longestDrain = 30 * 24 * time.Hour

// DrainNode implements NodeService. The state machine computes the end of the drain
// from the leader's time. So a repeated request is still the same command.
func (n *Nodes) DrainNode(ctx context.Context, r *v1.DrainNodeRequest) (*v1.DrainNodeResponse, error) {
	if err := checkDuration("timeout", r.GetTimeout(), longestDrain); err != nil {
		return nil, err
	}
	response, err := n.checkDrain(ctx, r)
	if err != nil {
		return nil, err
	}
	result, err := n.writeNode(ctx, r, &storev1.DrainNode{
		Id: r.GetId(), ExpectedGeneration: r.ExpectedGeneration, Drained: true, Timeout: r.GetTimeout(), Reason: r.GetReason(), AllowStop: r.GetAllowStop(),
	})
	response.Index, response.Generation = result.GetIndex(), result.GetGeneration()
	return response, err
}

// UndrainNode implements NodeService.
func (n *Nodes) UndrainNode(ctx context.Context, r *v1.UndrainNodeRequest) (*v1.UndrainNodeResponse, error) {
	result, err := n.writeNode(ctx, r, &storev1.DrainNode{
		Id: r.GetId(), ExpectedGeneration: r.ExpectedGeneration,
	})
	return &v1.UndrainNodeResponse{Index: result.GetIndex(), Generation: result.GetGeneration()}, err
}

// ActivateNode implements NodeService.
func (n *Nodes) ActivateNode(ctx context.Context, r *v1.ActivateNodeRequest) (*v1.ActivateNodeResponse, error) {
	if !r.GetAllowStop() {
		n.awaitFirstChecks(ctx, r.GetId())
	}
	result, err := n.writeNode(ctx, r, &storev1.ActivateNode{
		Id: r.GetId(), ExpectedGeneration: r.ExpectedGeneration, AllowStop: r.GetAllowStop(),
	})
	return &v1.ActivateNodeResponse{Index: result.GetIndex(), Generation: result.GetGeneration()}, err
}

// firstCheckWait returns how long an activation may wait, so that its caller still gets the answer.
func firstCheckWait(ctx context.Context) time.Duration {
	const longest = 90 * time.Second // a service may wait for a running check, and then for the next one
	if deadline, has := ctx.Deadline(); has {
		return min(time.Until(deadline)/2, longest)
	}
	return 5 * time.Second // an HTTP client does not tell its limit
}

// awaitFirstChecks gives a live observer time to report the first checks of its services. A script may be
// faster than the agent, which refuses clients until then if it acts. After the wait, the activation goes on.
func (n *Nodes) awaitFirstChecks(ctx context.Context, id string) {
	ctx, cancel := context.WithTimeout(ctx, firstCheckWait(ctx))
	defer cancel()
	for {
		state, err := n.read(ctx, true)
		if err != nil {
			return
		}
		host := state.Node(id)
		waits := node.Live(host) && len(health.AwaitedByActivation(host)) > 0
		if !waits || !pause.For(ctx, 50*time.Millisecond) {
			return
		}
	}
}

// DeactivateNode implements NodeService.
func (n *Nodes) DeactivateNode(ctx context.Context, r *v1.DeactivateNodeRequest) (*v1.DeactivateNodeResponse, error) {
	state, err := n.read(ctx, false)
	if err != nil {
		return nil, err
	}
	if health.NeedsAgentForRestart(state.Node(r.GetId())) {
		why := reasons.New(reasons.AgentRunsStalwart, "node", r.GetId())
		return nil, rpcerror.FromRefusal(&storev1.Refusal{Code: uint32(codes.FailedPrecondition), Reason: why})
	}
	result, err := n.writeNode(ctx, r, &storev1.ActivateNode{
		Id: r.GetId(), ExpectedGeneration: r.ExpectedGeneration, Observe: true,
	})
	return &v1.DeactivateNodeResponse{Index: result.GetIndex(), Generation: result.GetGeneration()}, err
}

// AdoptNode implements NodeService.
func (n *Nodes) AdoptNode(ctx context.Context, r *v1.AdoptNodeRequest) (*v1.AdoptNodeResponse, error) {
	result, err := n.writeNode(ctx, r, &storev1.AdoptNode{
		Id: r.GetId(), ExpectedGeneration: r.ExpectedGeneration,
	})
	return &v1.AdoptNodeResponse{Index: result.GetIndex(), Generation: result.GetGeneration()}, err
}

// RetryNode implements NodeService.
func (n *Nodes) RetryNode(ctx context.Context, r *v1.RetryNodeRequest) (*v1.RetryNodeResponse, error) {
	result, err := n.writeNode(ctx, r, &storev1.RetryNode{
		Id: r.GetId(), ExpectedGeneration: r.ExpectedGeneration, Service: r.GetService(),
	})
	return &v1.RetryNodeResponse{Index: result.GetIndex(), Generation: result.GetGeneration()}, err
}

// ReplaceNode implements NodeService.
func (n *Nodes) ReplaceNode(ctx context.Context, r *v1.ReplaceNodeRequest) (*v1.ReplaceNodeResponse, error) {
	result, err := n.writeNode(ctx, r, &storev1.ReplaceNode{
		Id: r.GetId(), ExpectedGeneration: r.ExpectedGeneration, Force: r.GetForce(),
	})
	return &v1.ReplaceNodeResponse{Index: result.GetIndex(), Generation: result.GetGeneration()}, err
}

// WatchNodes implements NodeService.
func (n *Nodes) WatchNodes(r *v1.WatchNodesRequest, stream v1.NodeService_WatchNodesServer) error {
	return watchNodes(stream.Context(), n.Machine, r.GetAfterIndex(), r.GetEpoch(), func(c change) error {
		return stream.Send(&v1.WatchNodesResponse{Index: c.index, Epoch: c.epoch, Nodes: c.nodes, Removed: c.removed, Reset_: c.reset})
	})
}

// Queues implements QueueService.
type Queues struct {
	v1.UnimplementedQueueServiceServer
	Member
}

// MoveQueue implements QueueService.
func (s *Queues) MoveQueue(ctx context.Context, r *v1.MoveQueueRequest) (*v1.MoveQueueResponse, error) {
	if err := cmp.Or(requireID("node", r.GetId()), requireID("target node", r.GetTo())); err != nil {
		return nil, err
	}
	result, err := s.Leader.write(ctx, r.GetRequestId(), &storev1.MoveQueue{
		Id: r.GetId(), To: r.GetTo(), Daemon: r.GetDaemon(), KeepHeld: r.GetKeepHeld(), ReleaseHeld: r.GetReleaseHeld(),
		AllowOtherTls: r.GetAllowOtherTls(), AllowOtherTransport: r.GetAllowOtherTransport(),
	})
	return &v1.MoveQueueResponse{Index: result.GetIndex()}, err
}

// CancelQueueMove implements QueueService.
func (s *Queues) CancelQueueMove(ctx context.Context, r *v1.CancelQueueMoveRequest) (*v1.CancelQueueMoveResponse, error) {
	result, err := s.writeNode(ctx, r, &storev1.MoveQueue{Id: r.GetId(), Cancel: true})
	return &v1.CancelQueueMoveResponse{Index: result.GetIndex()}, err
}
