package placement

import (
	"maps"
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/location"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/proto/spelling"
)

// shortageReason returns why a pool has too few members: the nodes that it may not use,
// and the pools that compete with it.
func (m *membership) shortageReason(k, wanted int) *v1.Reason {
	o, counts := &m.openings[k], map[eligible.Code]int{}
	for _, r := range o.refusals {
		if isAvailable(r) {
			r = eligible.Yes
		}
		counts[r]++
	}
	names := m.poolNames(slice.Filter(o.competitors, func(other int) bool { return other != k }))
	reason := reasons.New(reasons.PoolShort, "pool", m.pools[k].GetName(), "size", reasons.Number(wanted), "got", reasons.Number(o.got),
		"eligible", reasons.Number(counts[eligible.Yes]), "registered", reasons.Number(len(m.nodes)), "pools", reasons.List(sorted(names)))
	reasons.With(reason, eligible.Count(counts, "pool", m.pools[k].GetName())...)
	if n := counts[slotLost]; n > 0 {
		reasons.With(reason, reasons.New(reasons.NodeAway, "count", reasons.Number(n)))
	}
	if counts[eligible.DataElsewhere] > 0 {
		reasons.With(reason, m.mailboxReasons(m.pools[k].services)...)
	}
	if unknown := m.unknownLabels(k); len(unknown) > 0 {
		reasons.With(reason, reasons.New(reasons.NoNodeHasLabel, "labels", reasons.List(unknown), "pool", m.pools[k].GetName()))
	}
	reasons.With(reason, m.similarNames(k)...)
	if len(m.reserved[k]) > 0 {
		reasons.With(reason, reasons.New(reasons.SlotsStayOpen, "nodes", m.nodeList(m.reserved[k])))
	}
	return reason
}

// unknownLabels returns the labels of a pool's `where` that no node has. They may be
// misspelt, or not set yet.
func (c *cluster) unknownLabels(k int) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.pools[k].GetWhere())), func(key string) bool {
		return slices.ContainsFunc(c.nodes, func(n nodeFacts) bool { _, there := location.Label(n.Node, key); return there })
	})
}

// similarNames returns names in `nodes` and `where` that match no node but are similar to
// a value that nodes have.
func (c *cluster) similarNames(k int) []*v1.Reason {
	var misses []*v1.Reason
	check := func(key, label string, wanted []string) {
		if len(wanted) == 0 {
			return
		}
		values := slice.Map(c.nodes, func(n nodeFacts) string {
			value, _ := location.Label(n.Node, label)
			return value
		})
		values = slices.Compact(sorted(values))
		var similar []string
		for _, word := range wanted {
			if slices.Contains(values, word) {
				return
			}
			for _, value := range values {
				if spelling.Alike(word, value) && !slices.Contains(similar, value) {
					similar = append(similar, value)
				}
			}
		}
		if len(similar) > 0 {
			misses = append(misses, reasons.New(reasons.SimilarNames, "pool", c.pools[k].GetName(), "key", key, "similar", reasons.List(similar)))
		}
	}
	check("nodes", "id", slices.Sorted(maps.Keys(c.pools[k].rules.Listed)))
	for _, key := range slices.Sorted(maps.Keys(c.pools[k].GetWhere())) {
		check("where."+key, key, c.pools[k].GetWhere()[key].GetValues())
	}
	return misses
}

// mailboxReasons returns which nodes have the mailboxes of some services on their own disks.
func (c *cluster) mailboxReasons(services []int) []*v1.Reason {
	var places []*v1.Reason
	for _, s := range services {
		if len(c.services[s].MailboxNodes) > 0 {
			places = append(places, reasons.New(reasons.DataOnNodes, "services", c.services[s].GetName(), "nodes", reasons.List(c.services[s].MailboxNodes)))
		}
	}
	return places
}
