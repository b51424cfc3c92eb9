package reasons

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
)

// Merged makes one reason of those that differ only in their argument `nodes`. The reasons of one
// node must follow each other.
func Merged(all []*v1.Reason) []*v1.Reason {
	return mergedBy(all, "nodes", func(*v1.Reason) bool { return true })
}

// Folded makes one reason of those that say the same about several services or nodes. The result is
// for people: `service` and `node` may be lists, which scripts do not expect.
func Folded(all []*v1.Reason) []*v1.Reason {
	among := func(codes ...string) func(*v1.Reason) bool {
		return func(r *v1.Reason) bool { return slices.Contains(codes, r.GetCode()) }
	}
	all = mergedBy(all, "service", among(FloorShort, OthersUnproven, ServiceCheckFails, ServiceInBackoff, ServiceNotReady, ServiceStarting, SickNodesNeedIt))
	return mergedBy(all, "node", among(ServiceCheckFails))
}

// mergedBy makes one reason of the chosen ones that differ only in one argument, which becomes a list.
func mergedBy(all []*v1.Reason, arg string, chosen func(*v1.Reason) bool) (merged []*v1.Reason) {
	at, values := map[string]int{}, map[int][]string{}
	for _, r := range all {
		value, has := r.GetArgs()[arg]
		if !has || !chosen(r) {
			merged = append(merged, r)
			continue
		}
		key, _ := proto.MarshalOptions{Deterministic: true}.Marshal(replaced(r, arg, value, "")) // its texts are valid
		i, known := at[string(key)]
		if !known {
			i, at[string(key)] = len(merged), len(merged)
			merged = append(merged, r)
		}
		values[i] = append(values[i], value)
	}
	for i, list := range values {
		if len(list) > 1 {
			merged[i] = replaced(merged[i], arg, list[0], List(slices.Compact(list)))
		}
	}
	return merged
}

// replaced returns a copy of a reason with another value of an argument, also in its details. It
// drops the texts that name the old value.
func replaced(r *v1.Reason, arg, old, value string) *v1.Reason {
	if was, has := r.GetArgs()[arg]; !has || was != old {
		return r
	}
	next := &v1.Reason{Code: r.GetCode(), Args: maps.Clone(r.GetArgs())}
	next.Args[arg] = value
	for _, detail := range r.GetDetails() {
		next.Details = append(next.Details, replaced(detail, arg, old, value))
	}
	return next
}
