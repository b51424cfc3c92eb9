package rpc

import (
	"context"
	"slices"

	"google.golang.org/grpc/codes"

	"roster/fsm/planner"
	"roster/internal/load/metric"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc/rpcerror"
)

// maxTotals is the largest number of entries in the load of a request.
const maxTotals = 1000

// modelServer implements ModelService.
type modelServer struct {
	v1.UnimplementedModelServiceServer
	Member
}

// CompareModels implements ModelService.
func (m *modelServer) CompareModels(ctx context.Context, r *v1.CompareModelsRequest) (*v1.CompareModelsResponse, error) {
	if err := checkTotals(r.GetLoad()); err != nil {
		return nil, err
	}
	state, err := m.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	c := planner.Cluster(state, state.Effective(), m.Leader.timeOf(state))
	if len(c.Nodes) == 0 {
		return nil, rpcerror.New(codes.NotFound, rpcerror.NotFound,
			"no node has registered yet: `roster topology compare --nodes 10` compares the models for example nodes")
	}
	var figures map[string][]*v1.Figure
	if len(r.GetLoad()) == 0 {
		figures = m.figuresOrNone(ctx)
	}
	return runQueued(ctx, m.Queries, func() (*v1.CompareModelsResponse, error) {
		answer, err := planner.CompareModels(c, r, figures, func() bool { return ctx.Err() != nil })
		if ctx.Err() != nil { // the answer is incomplete
			return nil, toStatus(ctx.Err())
		}
		return answer, planError(err)
	})
}

// checkTotals returns an error for the first fault in the load of a request.
func checkTotals(load []*v1.ServiceTotal) error {
	if len(load) > maxTotals {
		return rpcerror.Invalid("load has %d entries: give at most %d, one for each service and metric", len(load), maxTotals)
	}
	for i, total := range load {
		same := func(other *v1.ServiceTotal) bool {
			return other.GetService() == total.GetService() && other.GetMetric() == total.GetMetric()
		}
		switch {
		case total.GetService() == "":
			return rpcerror.Invalid("load[%d].service is empty: name a service, such as imap", i)
		case !slices.Contains(metric.OfClients(), total.GetMetric()):
			return rpcerror.Invalid("load[%d].metric is %.40q: write %s", i, total.GetMetric(), english.Or(metric.OfClients()))
		case !metric.ValidValue(total.GetMetric(), total.GetValue()):
			return rpcerror.Invalid("load[%d].value is %g: give a number from 0 to %g", i, total.GetValue(), metric.MaxValue)
		case slices.ContainsFunc(load[:i], same):
			return rpcerror.Invalid("load[%d] repeats the service and the metric of an earlier entry: give their sum once", i)
		}
	}
	return nil
}
