package location

import (
	"cmp"
	"slices"

	v1 "roster/proto/roster/v1"
)

// Label returns the value of a node's label, and whether the node has the label. `id`,
// `region` and `zone` count as labels.
func Label(n *v1.Node, key string) (string, bool) {
	switch key {
	case "id":
		return n.GetId(), true
	case "region":
		return n.GetRegion(), n.GetRegion() != ""
	case "zone":
		return n.GetZone(), n.GetZone() != ""
	}
	value, there := n.GetLabels()[key]
	return value, there
}

// Value is like [Label], but the value for `zone` includes the region. So two nodes are
// in the same zone if, and only if, their values are equal.
func Value(n *v1.Node, key string) (string, bool) {
	if key == "zone" {
		zone := ZoneOf(n)
		return zone.Name(), zone != Place{}
	}
	return Label(n, key)
}

// Matches reports whether a node has an accepted value for every label in where.
func Matches(n *v1.Node, where map[string]*v1.LabelValues) bool {
	for key, values := range where {
		have, there := Label(n, key)
		if !there || !slices.Contains(values.GetValues(), have) {
			return false
		}
	}
	return true
}

var zoneKeys = []string{"region", "zone"}

// Keys returns the labels to compare to see whether two nodes are in the same place.
// These are region and zone for `zone`, and only the key itself for any other key.
func Keys(key string) []string {
	if key == "zone" {
		return zoneKeys
	}
	return []string{key}
}

// narrowest returns the label of a `where` to use as an index key. It returns the first
// label by name, but region only if there is no other, since many nodes share a region.
func narrowest(where map[string]*v1.LabelValues) string {
	narrowest := ""
	for key := range where {
		if narrowest == "" || narrowest == "region" || key != "region" && key < narrowest {
			narrowest = key
		}
	}
	return narrowest
}

// Index stores values under `where` selectors, called parts, and finds the parts that
// match a node. It avoids comparing every node with every part.
type Index[T cmp.Ordered] map[string]map[string][]part[T] // by narrowest label, then its value

type part[T any] struct {
	where map[string]*v1.LabelValues
	value T
}

// Add stores a value for the nodes that match where.
func (x Index[T]) Add(where map[string]*v1.LabelValues, value T) {
	key := narrowest(where)
	if x[key] == nil {
		x[key] = map[string][]part[T]{}
	}
	for _, label := range where[key].GetValues() {
		x[key][label] = append(x[key][label], part[T]{where, value})
	}
}

// Of returns the values of the parts to which a node belongs, sorted.
func (x Index[T]) Of(n *v1.Node) (found []T) {
	for key, parts := range x {
		label, there := Label(n, key)
		if !there {
			continue
		}
		for _, one := range parts[label] {
			if Matches(n, one.where) {
				found = append(found, one.value)
			}
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}
