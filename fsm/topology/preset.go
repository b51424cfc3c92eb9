package topology

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"roster/internal/mail/background"
	"roster/internal/slice"
	"roster/proto/english"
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
		pools: []poolTemplate{{"everything", []string{"imap", "jmap", "webdav", "smtp-inbound", "smtp-outbound"}, 1}}, size: byAll,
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
// has no service. It puts exchange beside jmap if the nodes offer it.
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
	b, err := templateOf(model)
	if err != nil {
		return nil, err
	}
	pools, err := o.poolsOf(b, nodes)
	if err != nil {
		return nil, fmt.Errorf("the model %s: %w", model, o.withOtherModels(err, nodes))
	}
	if offerExchange(nodes) {
		addExchange(pools)
	}
	t := &v1.Topology{Name: model, Pools: pools}
	if hasIMAP(t) {
		t.Services = []*v1.Service{{Name: "imap", DrainIdle: seconds(presetIdle), RebalanceSessions: o.RebalanceSessions}}
	}
	if o.Tasks {
		t.Pools = append(t.Pools, background.Pool(background.Housekeeping, len(nodes)), background.Pool(background.Indexing, len(nodes)))
		if listsTask(nodes, background.Push) || !listsTask(nodes, background.Housekeeping) { // invented nodes list none
			t.Pools = append(t.Pools, background.Pool(background.Push, len(nodes)))
		}
	}
	declareLaterServices(t)
	return t, nil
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

func hasIMAP(t *v1.Topology) bool { return slices.Contains(Placed(t), "imap") }

func listsTask(nodes []*v1.Node, name string) bool {
	return slices.ContainsFunc(nodes, func(n *v1.Node) bool {
		return slice.Find(n.GetClaims().GetServices(), (*v1.ServiceClaim).GetName, name).GetTask()
	})
}

// presetIdle is the drain_idle of IMAP in a preset, in seconds. It is longer than the pause
// between two progress messages that Dovecot sends during a long command.
const presetIdle = 30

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
