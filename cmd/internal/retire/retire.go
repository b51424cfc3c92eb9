// Package retire takes a host out of the cluster: it drains the node, moves its queues, removes the members on the
// host, and removes the node. The members decide whether each step is safe, and this package only puts the steps
// in order. It stores nothing, so a second run continues where the first one ended.
//
// The package must not know flags. Begin reading at [Host.Check], and then read the steps in their order.
package retire

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/follow"
	"roster/internal/slice"
	"roster/proto/pause"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Host is one host that leaves. It is for one goroutine.
type Host struct {
	Node    string
	Nodes   v1.NodeServiceClient
	Queues  v1.QueueServiceClient
	Cluster v1.ClusterServiceClient
	// RequestID returns a new request id. Limit bounds the time of one call.
	RequestID func() string
	Limit     func(context.Context) (context.Context, context.CancelFunc)
	// Moves gets a sentence for each move of a queue that this run has seen to its end.
	Moves []string

	// begun has the moves that this run has begun or found, by their ids, until they have ended.
	begun map[uint64]bool
	// failed has those that have left mail behind.
	failed map[way]bool
}

// Check returns the members on the host, and the warnings. It returns an error if the host may not leave.
func (h *Host) Check(ctx context.Context) (*v1.CheckStopResponse, error) {
	answer, err := h.ask(ctx)
	if err != nil || answer.GetOk() {
		return answer, err
	}
	why := reasons.With(reasons.New(reasons.RemovalRefused, "node", h.Node), answer.GetReasons()...)
	text := reasons.Text(reasons.New(reasons.RemovalRefused, "node", h.Node)) + ":\n  " + strings.Join(reasons.Texts(answer.GetReasons()), "\n  ")
	return nil, exit.Because(codes.FailedPrecondition, why, errors.New(text))
}

func (h *Host) ask(ctx context.Context) (*v1.CheckStopResponse, error) {
	return once(ctx, h, h.Nodes.CheckStop, &v1.CheckStopRequest{Nodes: []string{h.Node}, Drain: true, Remove: true})
}

// RemoveMembers removes the members on the empty host, and returns their names. It asks again first, since the drain
// may have taken long.
func (h *Host) RemoveMembers(ctx context.Context) (removed []string, _ error) {
	answer, err := insist(ctx, func() (*v1.CheckStopResponse, error) { return h.ask(ctx) })
	if err != nil {
		return nil, err
	}
	if against := answer.GetReasons(); !answer.GetOk() {
		return nil, exit.BlockedBy(against[0], fmt.Errorf("%s is drained, but cannot be removed now: %s", h.Node, strings.Join(reasons.Texts(against), "; ")))
	}
	list, err := insist(ctx, func() (*v1.ListMembersResponse, error) {
		return once(ctx, h, h.Cluster.ListMembers, &v1.ListMembersRequest{})
	})
	if err != nil {
		return nil, err
	}
	isOnHost := func(m *v1.Member) bool {
		return slices.Contains(answer.GetMembers(), m.GetName()) || slices.Contains(answer.GetMembers(), m.GetId())
	}
	leaving := slice.Filter(list.GetMembers(), isOnHost)
	if len(leaving) > len(answer.GetMembers()) {
		return nil, fmt.Errorf("several members have the name of the one on %s; fix: remove that one by its id with `roster member remove`", h.Node)
	}
	for _, m := range leaving {
		if err := h.removeMember(ctx, m); err != nil {
			return nil, fmt.Errorf("remove the member on %s: %w", h.Node, err)
		}
	}
	return answer.GetMembers(), nil
}

func (h *Host) removeMember(ctx context.Context, m *v1.Member) error {
	if m.GetLeader() {
		// If this fails, the removal causes an election instead.
		_, _ = once(ctx, h, h.Cluster.TransferLeadership, &v1.TransferLeadershipRequest{})
	}
	request := &v1.RemoveMemberRequest{RequestId: h.RequestID(), Id: m.GetId()}
	_, err := insist(ctx, func() (*v1.RemoveMemberResponse, error) { return once(ctx, h, h.Cluster.RemoveMember, request) })
	return err
}

// RemoveNode removes the node, and returns the index of that change. The members refuse unless it is still empty.
func (h *Host) RemoveNode(ctx context.Context) (uint64, error) {
	request := &v1.RemoveNodeRequest{RequestId: h.RequestID(), Id: h.Node, Drained: true}
	response, err := insist(ctx, func() (*v1.RemoveNodeResponse, error) { return once(ctx, h, h.Nodes.RemoveNode, request) })
	return response.GetIndex(), err
}

// once makes one call, within the limit of a call.
func once[Request, Response any](ctx context.Context, h *Host, method func(context.Context, Request, ...grpc.CallOption) (Response, error), request Request) (Response, error) {
	ctx, cancel := h.Limit(ctx)
	defer cancel()
	return method(ctx, request)
}

// insist repeats a call while no member answers or there is no leader, until ctx ends.
func insist[Response any](ctx context.Context, call func() (Response, error)) (Response, error) {
	for {
		response, err := call()
		if err == nil || !follow.Temporary(err) || !pause.For(ctx, follow.Interval) {
			return response, err
		}
	}
}
