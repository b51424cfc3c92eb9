package topology

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"roster/internal/mail/service"
	"roster/proto/english"
	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
)

// The pools for the regions of a geographic topology. With three regions, each
// has one of these sets. Further regions start again with the first set.
var regionMixes = [][]poolTemplate{
	{{"imap", []string{"imap"}, 1}, {"mx", []string{"smtp-inbound"}, 2}},
	{{"mailbox", []string{"imap", "jmap"}, 1}, {"relay", []string{"smtp-outbound"}, 2}},
	{{"files", []string{"webdav"}, 2}, {"jmap", []string{"jmap"}, 1}, {"mail", smtpServices, 1}},
}

// maxRegions is the maximum number of regions whose pools fit into a file.
const maxRegions = 85

// geographicPools returns the pools of a geographic topology. It assigns the sets of
// pools to the regions in the order of the regions' names. If a set does not
// fit its region, it tries the other orders and uses the first that fits.
func geographicPools(sets [][]poolTemplate, nodes []*v1.Node) ([]*v1.Pool, error) {
	regions := regionsOf(nodes)
	switch {
	case len(regions) < 2:
		// The minimum counts the pools of all sets, because two regions use all of them.
		err := fmt.Errorf("%w in different regions: it needs at least %s in at least 2 regions, but %s",
			ErrTooFewNodes, english.Count(len(slices.Concat(sets...)), "node"), describeRegions(len(nodes), regions))
		return nil, misfitError{cause: err, fix: "use nodes in 2 regions or more, and give each its `region`"}
	case len(regions) > maxRegions:
		return nil, fmt.Errorf("the nodes are in %d regions, and a file has room for the pools of %d\n  fix: write it for some of them", len(regions), maxRegions)
	}
	var first error
	for _, order := range [][]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
		for _, mixes := range mixesOf(sets, order, len(regions)) {
			pools, err := poolsOfRegions(onlyWhereAllowed(mixes, regions), regions)
			if err == nil {
				return pools, nil
			}
			first = cmp.Or(first, err)
		}
	}
	return nil, first
}

// onlyWhereAllowed takes sending out of the pools of each region in which no node may send. It does not if
// that would leave no pool that sends.
func onlyWhereAllowed(mixes [][]poolTemplate, regions []regionNodes) [][]poolTemplate {
	sends := func(p poolTemplate) bool { return slices.Contains(p.services, service.Outbound) }
	maySend := func(n *v1.Node) bool { return canRun(n, []string{service.Outbound}) }
	allowed := slices.Clone(mixes)
	for i, region := range regions {
		if slices.ContainsFunc(mixes[i], sends) && !slices.ContainsFunc(region.nodes, maySend) {
			allowed[i] = PresetOptions{}.adapt(mixes[i], []string{service.Outbound, "submission"})
		}
	}
	if !slices.ContainsFunc(slices.Concat(allowed...), sends) {
		return mixes
	}
	return allowed
}

func describeRegions(nodes int, regions []regionNodes) string {
	switch {
	case nodes == 0:
		return "there is no node"
	case len(regions) == 0 && nodes == 1:
		return "the only node has no region"
	case len(regions) == 0:
		return fmt.Sprintf("none of the %d nodes has a region", nodes)
	case nodes == 1:
		return "there is only 1 node, in region " + regions[0].name
	case len(regions[0].nodes) < nodes:
		return fmt.Sprintf("each of the %d nodes is in region %s or has no region", nodes, regions[0].name)
	}
	return fmt.Sprintf("all %d nodes are in region %s", nodes, regions[0].name)
}

// regionNodes has the nodes of one region.
type regionNodes struct {
	name, prefix string
	nodes        []*v1.Node
}

// regionsOf groups nodes by region, sorted by name. It ignores nodes without a
// region.
func regionsOf(nodes []*v1.Node) []regionNodes {
	groups := make(map[string][]*v1.Node)
	for _, n := range nodes {
		if r := cmp.Or(n.GetRegion(), n.GetClaims().GetRegion()); r != "" {
			groups[r] = append(groups[r], n)
		}
	}
	names := slices.Sorted(maps.Keys(groups))
	prefixes := prefixesOf(names)
	regions := make([]regionNodes, len(names))
	for i, name := range names {
		regions[i] = regionNodes{name: name, prefix: prefixes[i], nodes: groups[name]}
	}
	return regions
}

// prefixesOf returns a prefix for pool names for each region. The prefixes are
// easy to tell apart.
func prefixesOf(names []string) []string {
	prefixes := make([]string, len(names))
	seen := make(map[string]bool)
	for i, name := range names {
		var b strings.Builder
		for _, r := range strings.ToLower(naming.Latin(name)) {
			if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
				b.WriteRune(r)
			} else {
				b.WriteByte('-')
			}
		}
		p := strings.Trim(b.String(), "-")
		if p == "" || p[0] < 'a' || p[0] > 'z' {
			p = strings.TrimRight("r-"+p, "-")
		}
		prefixes[i] = p
		if len(p) > naming.MaxName-len("-mailbox") || seen[naming.Skeleton(p)] {
			// Use generated prefixes (regionaa, regionab, ...), which are short and unique.
			for i := range names {
				prefixes[i] = fmt.Sprintf("region%c%c", 'a'+i/26, 'a'+i%26)
			}
			return prefixes
		}
		seen[naming.Skeleton(p)] = true
	}
	return prefixes
}

// mixesOf returns the ways to assign the sets of pools to the regions in the given order.
// With three or more regions, there is one way. With two regions, either the second or the first
// region gets two sets of pools.
func mixesOf(sets [][]poolTemplate, order []int, regions int) [][][]poolTemplate {
	if regions == 2 {
		one, two := sets[order[0]], slices.Concat(sets[order[1]], sets[order[2]])
		return [][][]poolTemplate{{one, two}, {two, one}}
	}
	mixes := make([][]poolTemplate, regions)
	for i := range mixes {
		mixes[i] = sets[order[i%len(order)]]
	}
	return [][][]poolTemplate{mixes}
}

func poolsOfRegions(mixes [][]poolTemplate, regions []regionNodes) ([]*v1.Pool, error) {
	var pools []*v1.Pool
	for i, region := range regions {
		counts, lack := slotsOf(mixes[i], region.nodes)
		if lack != nil {
			return nil, withRegionsFix(lack.explain(" in region "+region.name, mixes[i], region.nodes), mixes, regions)
		}
		for j, m := range mixes[i] {
			pool := &v1.Pool{Size: &v1.Pool_Count{Count: uint32(counts[j])}}
			pool.Name, pool.Services = region.prefix+"-"+m.name, slices.Clone(m.services)
			pool.Where = map[string]*v1.LabelValues{"region": {Values: []string{region.name}}}
			pools = append(pools, pool)
		}
	}
	return pools, nil
}

// withRegionsFix adds to the shortage of one region what all regions need.
func withRegionsFix(err error, mixes [][]poolTemplate, regions []regionNodes) error {
	onlyNumbersMatter := true
	var missing []string
	for i, region := range regions {
		if !anyNodeFits(mixes[i], region.nodes) {
			onlyNumbersMatter = false
		}
		missing = append(missing, missingNodes(" in region "+region.name, mixes[i], region.nodes)...)
	}
	if onlyNumbersMatter {
		total := english.Count(len(slices.Concat(mixes...)), "node")
		return fmt.Errorf("%w\n  fix: %s in all, one for each pool: %s", err, total, describeNeeds(regions, mixes))
	}
	return misfitError{cause: err, fix: "add " + strings.Join(missing, ", and ")}
}

// describeNeeds returns how many nodes each region needs, as text.
func describeNeeds(regions []regionNodes, mixes [][]poolTemplate) string {
	var parts []string
	for i, region := range regions {
		parts = append(parts, fmt.Sprintf("%d in region %s", len(mixes[i]), region.name))
	}
	return strings.Join(parts, ", ")
}
