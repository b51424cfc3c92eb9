package draft

import (
	"slices"

	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

// groupingOf returns the value of `users` for a pool with some nodes. One ready Dovecot is enough, since the
// plan then says what each of the others lacks.
func groupingOf(p *v1.Pool, ids []string, nodes []*v1.Node) (by v1.Grouping) {
	for _, n := range nodes {
		if slices.Contains(ids, n.GetId()) && health.HasUsersIn(n, p) {
			by = max(by, health.GroupingFor(n))
		}
	}
	return by
}
