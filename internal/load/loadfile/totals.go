package loadfile

import (
	"cmp"
	"maps"
	"math"
	"slices"
)

const (
	minute   = 60_000 // milliseconds
	totalFix = "add a column `node`, or export totals with `" + Query + "`"
)

// totals returns one series for each name. It changes the samples.
func (s *survey) totals(samples map[origin][]Sample) (all []Series, err error) {
	nodes := map[Name][][]Sample{}
	for _, o := range slices.SortedFunc(maps.Keys(samples), origin.compare) {
		rows := countValues(samples[o])
		own, err := s.inOrder(o.Name, samples[o])
		if err != nil {
			return nil, err
		}
		if o.node == "" {
			if size := roundsInTimes(own); size > 0 {
				return nil, ambiguous(s.lineOf(o.Name, own[1]), totalFix, "%s comes in groups of %d rows that are seconds apart, so each row may be one node and not the total", o.Name, size)
			}
			all = append(all, Series{Name: o.Name, Samples: own, Rounds: roundsInValues(own, rows)})
		} else if samples[origin{Name: o.Name}] != nil {
			return nil, ambiguous(s.lineOf(o.Name, own[0]), "keep only one of the two kinds", "%s has totals, and also values of node %s", o.Name, quote(o.node))
		} else if own = slices.DeleteFunc(own, Sample.blank); len(own) > 0 {
			nodes[o.Name] = append(nodes[o.Name], own)
		}
	}
	for name, own := range nodes {
		all = append(all, addUp(name, own))
	}
	slices.SortFunc(all, func(a, b Series) int { return a.compare(b.Name) })
	return all, nil
}

// inOrder sorts samples, and keeps one for each time. It refuses two that contradict each other.
func (s *survey) inOrder(name Name, samples []Sample) ([]Sample, error) {
	slices.SortFunc(samples, func(a, b Sample) int {
		return cmp.Or(cmp.Compare(a.Milli, b.Milli), cmp.Compare(b.Value, a.Value)) // blanks come last
	})
	for i, next := range samples[1:] {
		if next.Milli == samples[i].Milli && next.Value != samples[i].Value && !next.blank() {
			return nil, ambiguous(s.lineOf(name, next), totalFix+"; select one cluster; write times with their seconds, and in UTC if clocks were set back", "%s has two values at %s", name, next.when())
		}
	}
	return slices.CompactFunc(samples, func(a, b Sample) bool { return a.Milli == b.Milli }), nil
}

// addUp adds the samples of nodes in rounds, because nodes are not asked in the same second. A node
// that misses a few rounds keeps its value. One that is silent for longer has no load.
func addUp(name Name, nodes [][]Sample) Series {
	step := max(1, usualStep(slices.MaxFunc(nodes, func(a, b []Sample) int { return len(a) - len(b) })))
	longestSilence := max(5*minute, 3*step)
	total := Series{Name: name, FewestNodes: len(nodes)}
	waiting := make([]nodeSamples, len(nodes))
	for i, samples := range nodes {
		waiting[i].left = samples
	}
	for len(waiting) > 0 {
		begin, end := nextRound(waiting, step)
		if len(total.Samples) > 0 && begin < total.Last().Milli+step*3/2 { // a late round does not shift the next ones
			end = min(end, total.Last().Milli+2*step)
		}
		sum, count := 0.0, 0
		for i := range waiting {
			n := &waiting[i]
			if next := n.left[0]; next.Milli < end {
				n.last, n.left = next, n.left[1:]
			} else if next.Milli-n.last.Milli > longestSilence {
				continue
			}
			sum, count = sum+n.last.Value, count+1
		}
		total.Samples = append(total.Samples, Sample{begin, sum})
		total.FewestNodes, total.MostNodes = min(total.FewestNodes, count), max(total.MostNodes, count)
		waiting = slices.DeleteFunc(waiting, func(n nodeSamples) bool { return len(n.left) == 0 })
	}
	return total
}

// nodeSamples has the last sample of a node that was added, and the others.
type nodeSamples struct {
	last Sample
	left []Sample
}

// nextRound returns a time of at most one step, in which no node has two samples.
func nextRound(nodes []nodeSamples, step int64) (begin, end int64) {
	begin, end = math.MaxInt64, math.MaxInt64
	for _, n := range nodes {
		begin = min(begin, n.left[0].Milli)
		if len(n.left) > 1 {
			end = min(end, n.left[1].Milli)
		}
	}
	return begin, min(end, begin+step)
}
