package planner

import (
	"errors"
	"slices"
	"strings"

	"roster/fsm/topology"
	"roster/fsm/whatif"
	"roster/internal/consent"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// CompareModels compares the presets of all models for a cluster. Without a load in the request, it uses the
// figures, which are by node and may be nil. stop is as in [whatif.SurviveOptions], and must not be
// nil. Once it returns true, the result is incomplete.
//
// It adds no rule. Package topology writes each preset, package whatif plans it and examines its losses, and
// package consent says whether it could be applied.
func CompareModels(c *whatif.Cluster, r *v1.CompareModelsRequest, figures map[string][]*v1.Figure, stop func() bool) (*v1.CompareModelsResponse, error) {
	response := &v1.CompareModelsResponse{Nodes: uint32(len(c.Nodes)), Load: sortedLoad(r.GetLoad())}
	if len(r.GetLoad()) == 0 {
		response.Load = sortedLoad(presentLoad(c.Nodes, figures))
	}
	if c.Topology != nil {
		response.CurrentModel = topology.Model(c.Topology)
	}
	q := question{cluster: c, load: response.GetLoad(), stop: stop}
	with := topology.PresetOptions{Submission: r.GetSubmission(), Tasks: r.GetTasks(), RebalanceSessions: r.GetRebalanceSessions(), Current: c.Written}
	q.presets, q.nodes = ForPresets(with, c.Nodes)
	for _, model := range topology.Models() {
		if stop() {
			break
		}
		row, err := q.answer(model)
		if err != nil {
			return nil, err
		}
		response.Models = append(response.Models, row)
	}
	return response, nil
}

// question has what is the same for all models.
type question struct {
	cluster *whatif.Cluster
	nodes   []*v1.Node
	presets topology.PresetOptions
	load    []*v1.ServiceTotal
	stop    func() bool
}

// answer examines one model. A model that does not fit is no error.
func (q question) answer(model string) (*v1.ModelComparison, error) {
	row := &v1.ModelComparison{Model: model}
	preset, err := q.presets.Preset(model, q.nodes)
	if err != nil {
		row.Obstacles = obstacleOf(errors.Unwrap(err)) // the outer error only names the model
		return row, nil
	}
	source, err := q.presets.Source(model, q.nodes, false)
	if err != nil {
		return nil, err
	}
	row.Source = string(source)

	plan, err := q.cluster.Plan(preset)
	if whatif.Contradicts(err) {
		row.Obstacles = obstacleOf(err)
		return row, nil
	}
	if err != nil {
		return nil, err
	}
	settled, err := q.cluster.Under(preset)
	if err != nil {
		return nil, err
	}

	row.Obstacles = obstaclesIn(plan)
	row.Fits = len(row.GetObstacles()) == 0
	row.Moves = &v1.ModelMoves{
		Summary:          plan.GetSummary(),
		Waves:            uint32(len(plan.GetWaves())),
		ExpectedDuration: plan.GetExpectedDuration(),
		Needs:            plan.GetNeeds(),
		EndedServices:    plan.GetEnds(),
	}
	services := readyNodes(settled)
	for _, s := range services {
		row.Services = append(row.Services, &v1.ServiceNodes{Service: s.name, Nodes: uint32(len(s.nodes))})
	}
	row.Losses = singleLosses(settled, q.stop)
	row.Busiest = busiestNodes(services, q.load)
	return row, nil
}

// obstacleOf returns an error as a reason of one line.
func obstacleOf(err error) []*v1.Reason {
	text := strings.NewReplacer("\n  fix: ", "; fix: ", ":\n  ", ": ", "\n  ", "; ").Replace(err.Error())
	return []*v1.Reason{reasons.Quote(text)}
}

// obstaclesIn returns why the nodes cannot fill the preset of a plan, or which services it leaves without a node.
// Stops and broken floors on the way are no obstacles: the operator can accept those.
func obstaclesIn(plan *v1.Plan) (obstacles []*v1.Reason) {
	if floorless := consent.Floorless(plan); floorless != nil {
		obstacles = append(obstacles, floorless)
	}
	unserved := func(r *v1.Reason) bool {
		return slices.Contains([]string{reasons.ServiceEnds, reasons.DataOnNodes, reasons.StoreNotServed}, r.GetCode())
	}
	obstacles = slices.Concat(obstacles, slice.Filter(plan.GetNotices(), unserved), plan.GetUnkept())
	if !slices.Contains(plan.GetNeeds(), consent.AllowShortage) {
		return obstacles
	}
	// A plan also lists here what its last wave waits for. Such an entry names no pool and no service.
	lacksNodes := func(s *v1.Shortage) bool { return s.GetPool() != "" || s.GetService() != "" }
	return append(obstacles, slice.Map(slice.Filter(plan.GetShortages(), lacksNodes), (*v1.Shortage).GetReason)...)
}

// served is a service with its ready nodes.
type served struct {
	name  string
	nodes []*v1.Node
}

// readyNodes returns the services of a settled cluster, in the order of the known services. Tasks come last.
func readyNodes(settled *whatif.Cluster) (services []served) {
	placed := topology.Placed(settled.Topology)
	for _, name := range topology.AllServices() {
		if slices.Contains(placed, name) {
			services = append(services, served{name: name, nodes: settled.ReadyNodes(name)})
		}
	}
	return services
}
