package topology

import (
	"slices"
	"strings"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// MixedModel is the result of Model for a topology that follows none of the
// five models.
const MixedModel = "mixed"

// Model returns the model that a topology's structure follows: one of Models,
// or MixedModel. Only the pools of imap, jmap, webdav and SMTP matter, and not their
// names, sizes or order. A shared pool with one of these makes a topology mixed.
//
// In a geographic topology, each pool belongs to one region. There are at least
// two regions, and not all of them have the same pools. In the other models,
// the pools are exactly those of the preset, and none is limited to a region.
//
// A preset may leave out services, and several models may then have the same
// pools. Only for such pools, the name of the topology says which model it is.
func Model(t *v1.Topology) string {
	pools := slice.Filter(t.GetPools(), func(p *v1.Pool) bool { return len(mainServicesOf(p)) > 0 })
	if len(pools) == 0 || slices.ContainsFunc(pools, (*v1.Pool).GetShared) {
		return MixedModel
	}
	if slices.ContainsFunc(pools, boundToRegion) {
		if isGeographic(pools) {
			return geographic
		}
		return MixedModel
	}
	shape := shapeOf(pools)
	for _, b := range modelTemplates {
		if slices.Equal(shape, shapeOfTemplates(b.pools)) {
			return b.model
		}
	}
	if isReducedPreset(t.GetName(), pools) {
		return t.GetName()
	}
	return MixedModel
}

// isReducedPreset reports whether the pools are those of a model, without the services that none of them has.
// It tries only one model, so that similar pools that an operator wrote stay mixed.
func isReducedPreset(model string, pools []*v1.Pool) bool {
	b, err := templateOf(model)
	if err != nil {
		return false
	}
	placed := slices.Concat(slice.Map(pools, mainServicesOf)...)
	leftOut := slice.Filter(mainServices, func(name string) bool { return !slices.Contains(placed, name) })
	return slices.Equal(shapeOf(pools), shapeOfTemplates(PresetOptions{}.adapt(b.pools, leftOut)))
}

func shapeOfTemplates(pools []poolTemplate) []string {
	return shapeOf(slice.Map(pools, func(p poolTemplate) *v1.Pool { return &v1.Pool{Services: p.services} }))
}

func mainServicesOf(p *v1.Pool) []string {
	names, _ := expandNames(p.GetServices(), nil)
	return slice.Filter(names, isMain)
}

// shapeOf returns the main services of each pool, sorted, so that equal structures
// give equal results.
func shapeOf(pools []*v1.Pool) []string {
	shape := slice.Map(pools, func(p *v1.Pool) string { return strings.Join(slices.Sorted(slices.Values(mainServicesOf(p))), " ") })
	slices.Sort(shape)
	return shape
}

func boundToRegion(p *v1.Pool) bool {
	_, bound := p.GetWhere()["region"]
	return bound
}

// isGeographic reports whether each pool belongs to one region, and the regions
// have different pools.
func isGeographic(pools []*v1.Pool) bool {
	regions := make(map[string][]*v1.Pool)
	for _, p := range pools {
		values := p.GetWhere()["region"].GetValues()
		if len(values) != 1 {
			return false
		}
		regions[values[0]] = append(regions[values[0]], p)
	}
	shapes := make(map[string]bool)
	for _, region := range regions {
		shapes[strings.Join(shapeOf(region), ", ")] = true
	}
	return len(regions) > 1 && len(shapes) > 1
}
