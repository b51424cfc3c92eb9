package topology

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"roster/internal/mail/background"
	"roster/internal/mail/service"
	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
	"roster/proto/spelling"
)

// Errors of Preset.
var (
	// ErrUnknownModel says that no model has the given name.
	ErrUnknownModel = errors.New("the model is not known")
	// ErrTooFewNodes says that there is not at least one node for every pool of
	// the model.
	ErrTooFewNodes = errors.New("too few nodes")
)

// poolTemplate is one pool of a model: its name, its services, and its share of the
// nodes.
type poolTemplate struct {
	name     string
	services []string
	share    uint64
}

// modelTemplate is a model: its description and its pools. The geographic model has
// no pools here, because they depend on the regions.
type modelTemplate struct {
	model, about string
	pools        []poolTemplate
	// size returns a pool with a size. The size is a count, a weight or all.
	size func(share, count int) *v1.Pool
}

func byCount(_, count int) *v1.Pool {
	return &v1.Pool{Size: &v1.Pool_Count{Count: uint32(count)}}
}

func byWeight(share, _ int) *v1.Pool {
	return &v1.Pool{Size: &v1.Pool_Weight{Weight: uint32(share)}}
}

func byAll(int, int) *v1.Pool { return &v1.Pool{Size: &v1.Pool_All{All: true}} }

const (
	unified         = "unified"
	serviceSpecific = "service-specific"
	weighted        = "weighted"
	paired          = "paired"
	geographic      = "geographic"
)

// modelTemplates are the models, in the order in which they are shown.
var modelTemplates = []modelTemplate{
	{
		model: unified, about: "Unified: one pool, and every node serves everything.",
		pools: []poolTemplate{{"everything", mainServices, 1}}, size: byAll,
	},
	{
		model: serviceSpecific, about: "Service-specific: each node is dedicated to one service.",
		pools: []poolTemplate{
			{"imap", []string{"imap"}, 1}, {"jmap", []string{"jmap"}, 1}, {"webdav", []string{"webdav"}, 1},
			{"mx", []string{"smtp-inbound"}, 1}, {"relay", []string{"smtp-outbound"}, 1},
		}, size: byCount,
	},
	{
		model: weighted, about: "Weighted: the pools share the nodes in proportion to the load that each\nexpects, and grow together when nodes are added.",
		pools: []poolTemplate{{"imap", []string{"imap"}, 4}, {"web", []string{"jmap", "webdav"}, 2}, {"mail", smtpServices, 4}}, size: byWeight,
	},
	{
		model: paired, about: "Paired: protocols that belong together share nodes.",
		pools: []poolTemplate{{"mailbox", []string{"imap", "jmap"}, 4}, {"files", []string{"webdav"}, 2}, {"mail", smtpServices, 4}}, size: byCount,
	},
	{model: geographic, about: "Geographic: each region has its own mix.", size: byCount},
}

// Models returns the names of the models that Preset supports.
func Models() []string {
	return slice.Map(modelTemplates, func(b modelTemplate) string { return b.model })
}

func templateOf(model string) (modelTemplate, error) {
	for _, b := range modelTemplates {
		if b.model == model {
			return b, nil
		}
	}
	err := fmt.Errorf("%w: %s", ErrUnknownModel, english.Quote(model))
	if near, ok := spelling.Nearest(model, Models()); ok {
		return modelTemplate{}, fmt.Errorf("%w\n  fix: did you mean %s? The models are %s", err, near, strings.Join(Models(), ", "))
	}
	return modelTemplate{}, fmt.Errorf("%w\n  fix: the models are %s", err, strings.Join(Models(), ", "))
}

// Preset returns the topology of a model for the given nodes. Each pool gets at least one
// node. Counts and regions come from the nodes. A node without claimed services can run
// every service. Preset leaves out each service that no node can run, and each pool that then
// has no service. It puts exchange beside jmap if the nodes offer it. The pools spread over
// the regions and zones of the nodes.
// The order of the nodes does not matter. The caller may change the result.
// The error may wrap ErrUnknownModel or ErrTooFewNodes.
func Preset(model string, nodes []*v1.Node) (*v1.Topology, error) {
	return PresetOptions{}.Preset(model, nodes)
}

// PresetOptions adds services to a model.
type PresetOptions struct {
	// Submission adds submission to each pool that has smtp-outbound.
	Submission bool
	// Tasks adds shared pools for housekeeping, indexing and push. Push is left out if the nodes list
	// housekeeping without it.
	Tasks bool
	// RebalanceSessions gives imap the key rebalance_sessions.
	RebalanceSessions bool
	// Current is the cluster's topology as it was written, or nil. The preset keeps all of it that
	// the model does not decide.
	Current *v1.Topology
	// Users is the key `users` for the pools of imap, unless the current topology has one.
	Users v1.Grouping
}

// extend returns the pools with the added services.
func (o PresetOptions) extend(pools []poolTemplate) []poolTemplate {
	pools = slices.Clone(pools)
	for i, p := range pools {
		if o.Submission && slices.Contains(p.services, "smtp-outbound") {
			pools[i].services = append(slices.Clone(p.services), "submission")
		}
	}
	return pools
}

// Preset is like the function Preset, with the added services.
func (o PresetOptions) Preset(model string, nodes []*v1.Node) (*v1.Topology, error) {
	p, err := o.preset(model, nodes)
	return p.Topology, err
}

// preset is a topology, and how it came about.
type preset struct {
	*v1.Topology
	// divided are the nodes that the model divides, with only the services that they may run.
	divided []*v1.Node
	// kept are the last pools. They come from the current topology.
	kept []*v1.Pool
}

func (o PresetOptions) preset(model string, nodes []*v1.Node) (preset, error) {
	b, err := templateOf(model)
	if err != nil {
		return preset{}, err
	}
	t := withoutPools(o.Current)
	t.Name = model
	keepSenderLabels(t, o.Current)
	var sendingRegions []string
	if model == geographic {
		sendingRegions = valuesInAll(poolsWith(o.Current.GetPools(), service.Outbound), "region")
	}
	allowed := asAllowed(nodes, t, sendingRegions)
	further := o.further(allowed)
	divided := further.freeNodes(allowed)
	pools, err := o.poolsOf(b, divided)
	if err != nil {
		return preset{}, fmt.Errorf("the model %s: %w", model, o.withOtherModels(err, divided))
	}
	if offerExchange(divided) {
		addBeside(pools, "jmap", service.Exchange)
	}
	for _, main := range mainServices {
		addBeside(pools, main, further.beside[main]...)
	}
	o.addUsers(pools)
	addSpread(pools, divided)

	t.Pools = slices.Concat(pools, o.taskPools(nodes))
	for _, p := range further.pools {
		p.Name = naming.Unused(p.GetName(), slice.Map(t.GetPools(), (*v1.Pool).GetName))
		t.Pools = append(t.Pools, p)
	}
	if o.RebalanceSessions && slices.Contains(Placed(t), "imap") {
		entryOf(t, "imap").RebalanceSessions = true
	}
	declareLaterServices(t)
	if o.Current != nil {
		if err := Validate(t); err != nil {
			return preset{}, fmt.Errorf("the model %s: %w", model, err)
		}
	}
	return preset{Topology: t, divided: divided, kept: further.pools}, nil
}

// taskPools returns a shared pool for each task that is wanted, and has no pool yet.
func (o PresetOptions) taskPools(nodes []*v1.Node) (pools []*v1.Pool) {
	if !o.Tasks {
		return nil
	}
	tasks := []string{background.Housekeeping, background.Indexing}
	if listsTask(nodes, background.Push) || !listsTask(nodes, background.Housekeeping) { // invented nodes list none
		tasks = append(tasks, background.Push)
	}
	for _, task := range tasks {
		if !slices.Contains(Placed(o.Current), task) {
			pools = append(pools, background.Pool(task, len(nodes)))
		}
	}
	return pools
}

// poolsOf returns the pools of a model for the given nodes, without those for tasks.
func (o PresetOptions) poolsOf(b modelTemplate, nodes []*v1.Node) ([]*v1.Pool, error) {
	leftOut := o.leftOut(nodes)
	if slices.Equal(leftOut, o.poolServices()) {
		return nil, errNoService(leftOut)
	}
	if b.model == geographic {
		sets := slice.Map(regionMixes, func(mix []poolTemplate) []poolTemplate { return o.adapt(mix, leftOut) })
		return geographicPools(sets, nodes)
	}
	b.pools = o.adapt(b.pools, leftOut)
	return b.fill(nodes)
}

func listsTask(nodes []*v1.Node, name string) bool {
	return slices.ContainsFunc(nodes, func(n *v1.Node) bool {
		return slice.Find(n.GetClaims().GetServices(), (*v1.ServiceClaim).GetName, name).GetTask()
	})
}

// fill gives the pools of a model their sizes.
func (b modelTemplate) fill(nodes []*v1.Node) ([]*v1.Pool, error) {
	counts, lack := slotsOf(b.pools, nodes)
	if lack != nil {
		err := lack.explain("", b.pools, nodes)
		if anyNodeFits(b.pools, nodes) {
			return nil, err
		}
		return nil, misfitError{cause: err, fix: "add " + strings.Join(missingNodes("", b.pools, nodes), ", and ")}
	}
	pools := make([]*v1.Pool, len(b.pools))
	for i, m := range b.pools {
		pools[i] = b.size(int(m.share), counts[i])
		pools[i].Name, pools[i].Services = m.name, slices.Clone(m.services)
	}
	return pools, nil
}
