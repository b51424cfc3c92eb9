package health

import (
	"slices"

	"roster/internal/node"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// WarnCannotStart is the code of the warning that a condition of a daemon's start is not met.
const WarnCannotStart = "CANNOT_START"

// StartFault returns the warning of an agent that a daemon would not work after its next start, or nil.
// It looks only at the daemons of the services for which matters is true. Dovecot warns of its config
// only while it runs, so that warning always counts.
func StartFault(n *v1.Node, matters func(service string) bool) *v1.Reason {
	if node.Observes(n) {
		return nil // its agent is not the one that starts its daemons
	}
	for _, notice := range node.Notices(n) {
		cannotStart := notice.GetCode() == WarnCannotStart && slices.ContainsFunc(notice.Services, matters)
		if cannotStart || usergroup.WarnsOfReload(notice.Notice) {
			return notice.Reason()
		}
	}
	return nil
}
