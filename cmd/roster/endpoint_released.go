package main

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/fsm/whatif"
	"roster/internal/render"
	v1 "roster/proto/roster/v1"
)

// Members before 0.3.0 serve no backends. For them, the command line applies the rule itself.

// computeTraffic reads the state of the cluster, and returns its backends.
func (r *renderer) computeTraffic(ctx context.Context, conn grpc.ClientConnInterface) (*v1.Traffic, error) {
	if r.name != render.Zone {
		return r.readTraffic(ctx, conn)
	}
	// Reading takes several calls. They belong to one serial only if it is the same before and after them.
	const tries = 20
	var traffic *v1.Traffic
	for range tries {
		answer, err := call(ctx, r.sh, v1.NewClusterServiceClient(conn).GetStatus, &v1.GetStatusRequest{Stale: r.stale})
		if err != nil || traffic != nil && traffic.GetDnsSerial() == answer.GetStatus().GetDnsSerial() {
			return traffic, err
		}
		if traffic, err = r.readTraffic(ctx, conn); err != nil {
			return nil, err
		}
		traffic.DnsSerial = answer.GetStatus().GetDnsSerial()
		for _, m := range answer.GetStatus().GetMembers() {
			traffic.Members = append(traffic.Members, m.GetAddress())
		}
	}
	return nil, errors.New("the zone changed each time while it was read; fix: try again, or transfer it from a member's --dns-listen address")
}

func (r *renderer) readTraffic(ctx context.Context, conn grpc.ClientConnInterface) (*v1.Traffic, error) {
	nodes, err := list(ctx, r.sh, v1.NewNodeServiceClient(conn).ListNodes, &v1.ListNodesRequest{Stale: r.stale})
	if err != nil {
		return nil, err
	}
	topology, err := call(ctx, r.sh, v1.NewTopologyServiceClient(conn).GetTopology, &v1.GetTopologyRequest{Stale: r.stale})
	if err != nil && status.Code(err) != codes.NotFound {
		return nil, err
	}
	safe, err := call(ctx, r.sh, v1.NewSafeModeServiceClient(conn).GetSafeMode, &v1.GetSafeModeRequest{Stale: r.stale})
	if err != nil {
		return nil, err
	}
	frozen, err := list(ctx, r.sh, v1.NewFreezeServiceClient(conn).ListFreezes, &v1.ListFreezesRequest{Stale: r.stale})
	if err != nil {
		return nil, err
	}
	cluster := whatif.Cluster{Nodes: nodes.GetNodes(), Topology: topology.GetEffective()}
	cluster.Restraints.SafeMode, cluster.Restraints.Freezes = safe.GetSafeMode(), frozen.GetFreezes()
	return cluster.Traffic(r.laterDrains(ctx, conn)).Answer(), nil
}

// laterDrains asks for the plan of the rollout in progress. Without an answer in a second it returns
// nil: the file must still follow the nodes, and only some clients move twice.
func (r *renderer) laterDrains(ctx context.Context, conn grpc.ClientConnInterface) func(node, service string) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	rollout, err := v1.NewRolloutServiceClient(conn).GetRollout(ctx, &v1.GetRolloutRequest{Stale: r.stale})
	if state := rollout.GetRollout().GetState(); err != nil || state == v1.RolloutState_ROLLOUT_STATE_UNSPECIFIED ||
		state == v1.RolloutState_ROLLOUT_STATE_DONE || state == v1.RolloutState_ROLLOUT_STATE_PAUSED {
		return nil
	}
	planned, _ := v1.NewTopologyServiceClient(conn).PlanTopology(ctx, &v1.PlanTopologyRequest{Stale: r.stale}) // no plan has no drains
	return whatif.DrainsOf(planned.GetPlan()).Has
}
