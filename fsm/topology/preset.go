package topology

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"roster/fsm/solver"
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

// blueprints are the models, in the order in which they are shown.
var blueprints = []modelTemplate{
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
	names := make([]string, len(blueprints))
	for i, b := range blueprints {
		names[i] = b.model
	}
	return names
}

func blueprintOf(model string) (modelTemplate, error) {
	for _, b := range blueprints {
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

// Preset returns the topology of a model for the given nodes. Each pool gets at
// least one node. Counts and regions come from the nodes. A node without
// claimed services can run every service. The result depends only on the nodes'
// claims and regions, not on their order. The caller may change it. Errors are
// ErrUnknownModel and ErrTooFewNodes.
func Preset(model string, nodes []*v1.Node) (*v1.Topology, error) {
	b, err := blueprintOf(model)
	if err != nil {
		return nil, err
	}
	t := &v1.Topology{Name: model}
	if model == geographic {
		t.Pools, err = regional(nodes)
	} else {
		t.Pools, err = b.fill(nodes)
	}
	if err != nil {
		return nil, fmt.Errorf("the model %s: %w", model, err)
	}
	return t, nil
}

// fill gives the pools of a model their sizes.
func (b modelTemplate) fill(nodes []*v1.Node) ([]*v1.Pool, error) {
	counts, lack := slotsOf(b.pools, nodes)
	if lack != nil {
		return nil, lack.explain("", b.pools, nodes)
	}
	pools := make([]*v1.Pool, len(b.pools))
	for i, m := range b.pools {
		pools[i] = b.size(int(m.share), counts[i])
		pools[i].Name, pools[i].Services = m.name, slices.Clone(m.services)
	}
	return pools, nil
}

// shortOf is a set of pools for which there are fewer suitable nodes than
// pools.
type shortOf struct {
	pools []int
	have  int
}

// explain returns an error that says how many nodes are needed, and which
// services they must run.
func (s *shortOf) explain(where string, pools []poolTemplate, nodes []*v1.Node) error {
	if len(nodes) < len(pools) {
		return fmt.Errorf("%w: it needs %s%s, one for each of its pools %s, and there %s %d",
			ErrTooFewNodes, english.Count(len(pools), "node"), where, poolNames(pools), english.Form(len(nodes), "is", "are"), len(nodes))
	}
	var names, services []string
	for _, i := range s.pools {
		names = append(names, pools[i].name)
		services = append(services, strings.Join(pools[i].services, " and "))
	}
	return fmt.Errorf("%w: %s %s%s %s %s that %s %s, and of the %d nodes%s %d can", ErrTooFewNodes,
		english.Form(len(names), "pool", "pools"), strings.Join(names, ", "), where,
		english.Form(len(names), "needs", "need"),
		english.Count(len(names), "node"), english.Form(len(names), "runs", "run"),
		strings.Join(services, ", or "), len(nodes), where, s.have)
}

func poolNames(pools []poolTemplate) string {
	names := make([]string, len(pools))
	for i, p := range pools {
		names[i] = p.name
	}
	return strings.Join(names, ", ")
}

// canRun reports whether a node can run all of the given services.
func canRun(n *v1.Node, services []string) bool {
	claims := n.GetClaims().GetServices()
	if len(claims) == 0 {
		return true
	}
	for _, s := range services {
		if !slices.ContainsFunc(claims, func(c *v1.ServiceClaim) bool { return c.GetName() == s }) {
			return false
		}
	}
	return true
}

// slotsOf divides nodes among a few pools. Each pool gets one node first. The
// others follow by the Sainte-Laguë method: each slot goes to the pool with the
// highest claim that can still be filled together with all earlier slots. If
// some pool gets no node, slotsOf returns a smallest set of pools that causes
// this.
func slotsOf(pools []poolTemplate, nodes []*v1.Node) (counts []int, lack *shortOf) {
	m := solver.MatchingOf(len(nodes), len(pools), func(node, pool int) bool { return canRun(nodes[node], pools[pool].services) })
	for i := range pools {
		if m.Grow(i, 1) != nil {
			return nil, smallestShortage(m, len(pools))
		}
	}
	full := make([]bool, len(pools))
	for slices.Contains(full, false) {
		best := slices.Index(full, false)
		for i, p := range pools {
			// This compares share/(2·count+1) without a division. If two are
			// equal, the first pool wins.
			if !full[i] && p.share*uint64(2*m.Got[best]+1) > pools[best].share*uint64(2*m.Got[i]+1) {
				best = i
			}
		}
		full[best] = m.Grow(best, m.Got[best]+1) != nil // later slots cannot make room again
	}
	return m.Got, nil
}

// smallestShortage returns a smallest set of pools with fewer suitable nodes than pools.
// It tries all sets, because a model has only a few pools.
func smallestShortage(m *solver.Matching, pools int) (smallest *shortOf) {
	for bits := range 1 << pools {
		var set []int
		for i := range pools {
			if bits&(1<<i) != 0 {
				set = append(set, i)
			}
		}
		if have := m.Fitting(set...); have < len(set) && (smallest == nil || len(set) < len(smallest.pools)) {
			smallest = &shortOf{pools: set, have: have}
		}
	}
	return smallest
}
