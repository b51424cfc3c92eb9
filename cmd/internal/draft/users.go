package draft

import (
	"slices"

	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// grouping returns the value of `users` for the Dovecot of a node. It is unspecified until the Dovecot has
// its guard, and behind the operator's own proxy.
func grouping(n *v1.Node) v1.Grouping {
	report := node.Users(n)
	switch guard := report.GetGuard(); {
	case usergroup.On(report.GetGrouping()):
		return report.GetGrouping()
	case !guard.GetProven() || guard.GetFault() != "" || health.HasUserProxy(n, report.GetStore()):
		return v1.Grouping_GROUPING_UNSPECIFIED
	case guard.GetSharesMailboxes():
		return v1.Grouping_GROUPING_BY_DOMAIN
	}
	return v1.Grouping_GROUPING_BY_NAME
}

// groupingOf returns the value of `users` for a pool with some nodes. One ready Dovecot is enough, since the
// plan then says what each of the others lacks.
func groupingOf(p *v1.Pool, ids []string, nodes []*v1.Node) (by v1.Grouping) {
	for _, n := range nodes {
		if slices.Contains(ids, n.GetId()) && health.HasUsersIn(n, p) {
			by = max(by, grouping(n))
		}
	}
	return by
}
