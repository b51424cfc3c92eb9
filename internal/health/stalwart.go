package health

import (
	"slices"

	"roster/internal/mail/taskreload"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// stalwart is the name of that software in claims and reports.
const stalwart = "stalwart"

// RecoveryAdmin is the code of an agent's warning that its login is Stalwart's recovery administrator,
// which can open every mailbox from the network.
const RecoveryAdmin = "STALWART_RECOVERY_ADMIN"

// IsStalwart reports whether the daemon of a service is a Stalwart, whichever driver runs it.
func IsStalwart(n *v1.Node, c *v1.ServiceClaim) bool {
	return c.GetDriver() == stalwart || node.Daemon(n, c.GetDaemon()).GetSoftware() == stalwart
}

// HasStalwart reports whether a daemon of a node is a Stalwart, whichever driver runs it.
func HasStalwart(n *v1.Node) bool {
	return slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool { return c.GetDriver() == stalwart }) ||
		slices.ContainsFunc(n.GetDaemons(), func(d *v1.DaemonReport) bool { return d.GetSoftware() == stalwart })
}

// NeedsAgentForRestart reports whether a node has services of a Stalwart that only its agent restarts.
func NeedsAgentForRestart(n *v1.Node) bool {
	ofStalwart := func(a *v1.Assignment) bool { return node.Claim(n, a.GetService()).GetDriver() == stalwart }
	return !node.Observes(n) && slices.ContainsFunc(n.GetAssignments(), ofStalwart)
}

// GoesOnSending reports whether a node takes mail from a shared queue even when it is drained. The
// agent does not stop a Stalwart with the driver external, so it must be able to take that task away.
func GoesOnSending(n *v1.Node) bool {
	return node.Live(n) && !givesUpSending(n) && slices.ContainsFunc(n.GetDaemons(), func(d *v1.DaemonReport) bool {
		return d.GetSoftware() == stalwart && d.GetRunning() && slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool {
			shared := c.GetStorage() != "" && c.GetStorage() != node.Local || c.GetAlwaysOn() && !c.GetLocalQueue()
			return c.GetDaemon() == d.GetName() && c.GetDriver() == "external" && shared
		})
	})
}

// givesUpSending reports whether sending is a task of a node, and its agent does not say that it is fixed.
func givesUpSending(n *v1.Node) bool {
	isFixed := func(notice node.Notice) bool { return notice.GetCode() == taskreload.Fixed }
	return taskreload.Moves(n, node.Outbound) && !slices.ContainsFunc(node.Notices(n), isFixed)
}
