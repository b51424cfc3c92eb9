package reasons

import (
	"slices"

	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
)

// Merged makes one reason of those that differ only in their argument `nodes`. The reasons of one
// node must follow each other.
func Merged(all []*v1.Reason) (merged []*v1.Reason) {
	at := map[string]int{}
	var nodes [][]string
	for _, r := range all {
		rest := proto.CloneOf(r)
		delete(rest.GetArgs(), "nodes")
		key, _ := proto.MarshalOptions{Deterministic: true}.Marshal(rest) // its texts are valid
		i, known := at[string(key)]
		if !known {
			i, at[string(key)] = len(merged), len(merged)
			merged, nodes = append(merged, rest), append(nodes, nil)
		}
		nodes[i] = append(nodes[i], r.GetArgs()["nodes"])
	}
	for i, r := range merged {
		r.Args["nodes"] = List(slices.Compact(nodes[i]))
	}
	return merged
}
