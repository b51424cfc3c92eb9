package render

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"roster/client"
	"roster/internal/traffic"
	v1 "roster/proto/roster/v1"
)

// planWithin limits how long a file waits for the plan of a rollout.
const planWithin = time.Second

// Renderer makes a file from what the members say.
type Renderer struct {
	// Name is the name of a format that is built in. It is empty for a template.
	Name    string
	Format  Format
	Options Options
	// Stale lets any member answer from its own state.
	Stale bool
	// Limit returns the context for one call.
	Limit func(context.Context) (context.Context, context.CancelFunc)
}

// Render reads the cluster, and returns the file for it.
func (r Renderer) Render(ctx context.Context, conn grpc.ClientConnInterface) (File, error) {
	read := r.read
	if r.Name == Zone {
		read = r.readWithSerial
	}
	in, err := read(ctx, conn)
	if err != nil {
		return File{}, err
	}
	return r.Format(in, r.Options)
}

// read returns the state of the cluster.
func (r Renderer) read(ctx context.Context, conn grpc.ClientConnInterface) (Input, error) {
	nodes, err := list(ctx, r, v1.NewNodeServiceClient(conn).ListNodes, &v1.ListNodesRequest{Stale: r.Stale})
	if err != nil {
		return Input{}, err
	}
	topology, err := call(ctx, r, v1.NewTopologyServiceClient(conn).GetTopology, &v1.GetTopologyRequest{Stale: r.Stale})
	if err != nil && status.Code(err) != codes.NotFound {
		return Input{}, err
	}
	safe, err := call(ctx, r, v1.NewSafeModeServiceClient(conn).GetSafeMode, &v1.GetSafeModeRequest{Stale: r.Stale})
	if err != nil {
		return Input{}, err
	}
	frozen, err := list(ctx, r, v1.NewFreezeServiceClient(conn).ListFreezes, &v1.ListFreezesRequest{Stale: r.Stale})
	if err != nil {
		return Input{}, err
	}
	cluster := traffic.Cluster{Nodes: nodes.GetNodes(), Topology: topology.GetEffective(), SafeMode: safe.GetSafeMode() != nil, Freezes: frozen.GetFreezes()}
	if r.needsWeights(cluster.Nodes) {
		cluster.Leaves = r.laterDrains(ctx, conn)
	}
	return Input{Cluster: cluster}, nil
}

// needsWeights reports whether the file has weights. DNS has none, and HAProxy asks the agents if it can.
func (r Renderer) needsWeights(nodes []*v1.Node) bool {
	if r.Name == "haproxy" {
		return slices.ContainsFunc(nodes, func(n *v1.Node) bool { return n.GetClaims().GetBalancerAddress() == "" })
	}
	return r.Name != Zone && r.Name != Records
}

// laterDrains returns whether the rollout in progress drains a service on a node later. Without an
// answer it returns nil: the file must still follow the nodes, and only some clients move twice.
func (r Renderer) laterDrains(ctx context.Context, conn grpc.ClientConnInterface) func(node, service string) bool {
	ctx, cancel := context.WithTimeout(ctx, planWithin)
	defer cancel()
	rollout, err := v1.NewRolloutServiceClient(conn).GetRollout(ctx, &v1.GetRolloutRequest{Stale: r.Stale})
	if state := rollout.GetRollout().GetState(); err != nil || state == v1.RolloutState_ROLLOUT_STATE_UNSPECIFIED ||
		state == v1.RolloutState_ROLLOUT_STATE_DONE || state == v1.RolloutState_ROLLOUT_STATE_PAUSED {
		return nil
	}
	planned, err := v1.NewTopologyServiceClient(conn).PlanTopology(ctx, &v1.PlanTopologyRequest{Stale: r.Stale})
	if err != nil {
		return nil
	}
	drains := make(map[[2]string]bool)
	for _, wave := range planned.GetPlan().GetWaves() {
		for _, m := range wave.GetMoves() {
			if m.GetAction() == v1.Action_ACTION_DRAIN {
				drains[[2]string{m.GetNode(), m.GetService()}] = true
			}
		}
	}
	return func(node, service string) bool { return drains[[2]string{node, service}] }
}

// readWithSerial is like read, and adds the zone's serial and the members. Reading takes several
// calls. They belong to one serial only if it is the same before and after them.
func (r Renderer) readWithSerial(ctx context.Context, conn grpc.ClientConnInterface) (Input, error) {
	const tries = 20
	var in Input
	for try := range tries {
		answer, err := call(ctx, r, v1.NewClusterServiceClient(conn).GetStatus, &v1.GetStatusRequest{Stale: r.Stale})
		if err != nil {
			return in, err
		}
		status := answer.GetStatus()
		if try > 0 && in.Serial == status.GetDnsSerial() {
			return in, nil
		}
		if in, err = r.read(ctx, conn); err != nil {
			return in, err
		}
		in.Serial = status.GetDnsSerial()
		for _, m := range status.GetMembers() {
			in.Members = append(in.Members, m.GetAddress())
		}
	}
	return in, errors.New("the zone changed each time while it was read; fix: try again, or transfer it from a member's --dns-listen address")
}

func call[Request, Response any](ctx context.Context, r Renderer, method func(context.Context, Request, ...grpc.CallOption) (Response, error), request Request) (Response, error) {
	ctx, cancel := r.Limit(ctx)
	defer cancel()
	return method(ctx, request)
}

func list[Request, Response proto.Message](ctx context.Context, r Renderer, method func(context.Context, Request, ...grpc.CallOption) (Response, error), request Request) (Response, error) {
	ctx, cancel := r.Limit(ctx)
	defer cancel()
	return client.ListAll(ctx, method, request)
}
