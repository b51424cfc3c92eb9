package health

import (
	"slices"
	"time"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// QuickStart is how long a start is expected to take, with its first probe and report, unless its node is
// known to need longer.
const QuickStart = 5 * time.Second

// OpensAtOnce reports whether the daemon of a service runs, and takes that service without a new process.
func OpensAtOnce(n *v1.Node, claim *v1.ServiceClaim) bool {
	if replaced, _ := node.ReplacedDaemon(claim); replaced != "" || claim.GetDaemon() == "" {
		return false
	}
	return slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool {
		return node.Claim(n, a.GetService()).GetDaemon() == claim.GetDaemon() && Working(n, a.GetService())
	})
}

// ExpectedStart estimates how long a service would take to start on a node now.
func ExpectedStart(n *v1.Node, service string) time.Duration {
	known := node.StartDuration(node.Report(n, service))
	if known <= QuickStart || OpensAtOnce(n, node.Claim(n, service)) {
		return QuickStart
	}
	return known
}
