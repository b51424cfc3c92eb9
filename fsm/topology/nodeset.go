package topology

import (
	"fmt"
	"slices"

	v1 "roster/proto/roster/v1"
)

// nodeSet describes the nodes that a pool may have according to its entry in
// the file. It does not know which nodes exist.
type nodeSet struct {
	// If listed is true, the pool may have only the nodes in ids. Otherwise it
	// may have any node that is not in excluded.
	listed   bool
	ids      map[string]bool
	excluded map[string]bool
	where    map[string]*v1.LabelValues
}

// nodeSet checks and expands a pool's lists of ids.
func (f *findings) nodeSet(pool *v1.Pool, at path, budget *int) nodeSet {
	set := nodeSet{where: pool.GetWhere()}
	set.ids = f.ids(pool.GetNodes(), at.To("nodes"), budget)
	set.listed = len(pool.GetNodes()) > 0
	set.excluded = f.ids(pool.GetExclude(), at.To("exclude"), budget)
	for i, pattern := range pool.GetNodes() {
		// A pool may exclude some ids of a range. But it must not exclude an id that has its
		// own entry under `nodes`.
		if set.ids[pattern] && set.excluded[pattern] {
			f.Add(ruleExcluded, at.To("nodes").Item(i), fmt.Sprintf("%s names %s under nodes and under exclude", poolTitle(pool), pattern), "keep one of them")
		}
	}
	if values, ok := pool.GetWhere()["id"]; ok {
		wanted := make(map[string]bool)
		for _, id := range values.GetValues() {
			if !set.listed || set.ids[id] {
				wanted[id] = true
			}
		}
		set.ids, set.listed = wanted, true
	}
	for id := range set.excluded {
		delete(set.ids, id)
	}
	return set
}

// ids expands patterns, and subtracts the number of ids from budget.
func (f *findings) ids(patterns []string, at path, budget *int) map[string]bool {
	if f.tooMany(len(patterns), maxIDPatterns, "entries", at) {
		return nil
	}
	all := make(map[string]bool)
	for i, pattern := range patterns {
		parsed := f.idPattern(pattern, at.Item(i))
		if parsed == nil {
			continue
		}
		if *budget -= parsed.count(); *budget < 0 {
			f.Add(ruleTooMany, at.Item(i), fmt.Sprintf("the pools name more than %d node ids altogether", maxAllExpanded), "name nodes by label, with where")
			return all
		}
		for _, id := range parsed.ids() {
			if all[id] {
				f.Add(ruleIDOnce, at.Item(i), fmt.Sprintf("%s is listed twice in %s", id, at[len(at)-1]), "keep one of them")
				break
			}
			all[id] = true
		}
	}
	return all
}

// disjoint reports whether no node can ever be in both sets.
func (s nodeSet) disjoint(o nodeSet) bool {
	for key, values := range s.where {
		other, both := o.where[key]
		if both && !overlap(values.GetValues(), other.GetValues()) {
			return true
		}
	}
	ids, listed := s.intersect(o)
	return listed && len(ids) == 0
}

// intersect returns the listed nodes that are in both sets. listed is false if
// neither set has a list.
func (s nodeSet) intersect(o nodeSet) (ids map[string]bool, listed bool) {
	if !s.listed {
		s, o = o, s
	}
	if !s.listed {
		return nil, false
	}
	ids = make(map[string]bool)
	for id := range s.ids {
		if !o.excluded[id] && (!o.listed || o.ids[id]) {
			ids[id] = true
		}
	}
	return ids, true
}

// overlap reports whether the two lists have a value in common.
func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(value string) bool { return slices.Contains(b, value) })
}
