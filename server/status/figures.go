package status

import (
	"slices"

	"roster/fsm/record"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// addMissingFigures names the nodes that lack the metric by which their pool scales. That does not
// degrade the cluster: the pool keeps its nodes.
func (t *sentenceWriter) addMissingFigures() {
	pools := t.in.effective().GetPools()
	for _, missing := range t.in.MissingMetrics {
		at := slices.IndexFunc(pools, func(p *v1.Pool) bool { return p.GetName() == missing.GetPool() && p.GetScale() != nil })
		if at < 0 {
			continue // the topology has changed since
		}
		var old, others []string
		for _, id := range missing.GetNodes() {
			if n := t.in.State.Node(id); !record.Live(n) {
				continue
			} else if record.SendsFigures(n) {
				others = append(others, id)
			} else {
				old = append(old, id)
			}
		}
		if len(old) > 0 {
			t.addNew(reasons.NoFigures, "pool", missing.GetPool(), "nodes", reasons.List(old))
		}
		if len(others) > 0 {
			t.add(reasons.OfMissingMetric(missing.GetPool(), pools[at].GetScale().GetMetric(), others))
		}
	}
}
