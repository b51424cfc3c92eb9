package zone

import (
	"slices"
	"strings"

	"roster/internal/slice"
	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
)

// EndedNames lists the names of a zone that no longer lead to the same mailboxes after a change, sorted. Such
// a name is gone, or leads to another store. Only the names of the given services count. If the zone itself
// ends, the list is empty.
func EndedNames(before, after *v1.Traffic, services []string) (ended []string) {
	was, is := before.GetDns(), after.GetDns()
	if was == nil || is == nil || naming.Absolute(was.GetZone()) != naming.Absolute(is.GetZone()) {
		return nil
	}
	old, next := newPublisher(before), newPublisher(after)
	remaining := slices.Concat(next.backends, next.aliases)
	for _, b := range slices.Concat(old.backends, old.aliases) {
		continues := func(other backend) bool { return other.label == b.label && sameStore(b, other) }
		isServed := slices.ContainsFunc(b.GetServers(), (*v1.BackendServer).GetAssigned)
		if isServed && slices.Contains(services, b.GetService()) && !slices.ContainsFunc(remaining, continues) {
			ended = append(ended, old.name(b))
		}
	}
	slices.Sort(ended)
	return slice.Map(ended, func(name string) string { return strings.TrimSuffix(name, ".") })
}
