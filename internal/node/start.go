package node

import (
	"time"

	v1 "roster/proto/roster/v1"
)

const (
	// StartDeadline is how long a service may take to become ready after a start or restart, unless its
	// node needs longer. After that, it counts as lost on the node.
	StartDeadline = 60 * time.Second
	// LongestStart is how long the progress of one start counts. A daemon may also work without ever serving.
	LongestStart = 5 * time.Minute
	// startMargin is how long a start may go on beyond the time that it is known to need.
	startMargin = 30 * time.Second
)

// StartDuration returns how long a service's daemon needs to start on its node. It is 0 if that is quick or unknown.
func StartDuration(r *v1.ServiceReport) time.Duration {
	return min(max(r.GetStartDuration().AsDuration(), 0), LongestStart)
}

// StartLimit returns how long a start or restart of a service may take. r may be nil.
func StartLimit(r *v1.ServiceReport) time.Duration {
	return max(StartDeadline, StartDuration(r)+startMargin)
}

// SlowestStart returns the report of the node's service whose start takes longest, or nil.
func SlowestStart(n *v1.Node) (slowest *v1.ServiceReport) {
	for _, r := range n.GetReports() {
		if StartDuration(r) > StartDuration(slowest) {
			slowest = r
		}
	}
	return slowest
}

// LongestLimit returns the longest StartLimit on any of the nodes.
func LongestLimit(nodes []*v1.Node) time.Duration {
	limit := StartDeadline
	for _, n := range nodes {
		limit = max(limit, StartLimit(SlowestStart(n)))
	}
	return limit
}
