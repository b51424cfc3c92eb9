package record

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// This file keeps the released names whose work has moved, and the questions that grades have replaced.
// Roster calls none of them. Other programs may go on calling them.

// Assignment forwards to [node.Assignment].
//
// Deprecated: Roster uses that name.
func Assignment(n *v1.Node, service string) *v1.Assignment { return node.Assignment(n, service) }

// CheckFailed forwards to [node.CheckFailed].
//
// Deprecated: Roster uses that name.
func CheckFailed(r *v1.ServiceReport) bool { return node.CheckFailed(r) }

// ChecksFailSince forwards to [health.ChecksFailSince].
//
// Deprecated: Roster uses that name.
func ChecksFailSince(n *v1.Node) (since time.Time, fails bool) { return health.ChecksFailSince(n) }

// Claim forwards to [node.Claim].
//
// Deprecated: Roster uses that name.
func Claim(n *v1.Node, service string) *v1.ServiceClaim { return node.Claim(n, service) }

// Copy forwards to [node.Copy].
//
// Deprecated: Roster uses that name.
func Copy(n *v1.Node) *v1.Node { return node.Copy(n) }

// CopyAssignment forwards to [node.CopyAssignment].
//
// Deprecated: Roster uses that name.
func CopyAssignment(a *v1.Assignment) *v1.Assignment { return node.CopyAssignment(a) }

// Daemon forwards to [node.Daemon].
//
// Deprecated: Roster uses that name.
func Daemon(n *v1.Node, name string) *v1.DaemonReport { return node.Daemon(n, name) }

// DownForGood forwards to [node.DownForGood].
//
// Deprecated: Roster uses that name.
func DownForGood(n *v1.Node, policy *v1.Policy, now time.Time) bool {
	return node.DownForGood(n, policy, now)
}

// Drained forwards to [node.Drained].
//
// Deprecated: Roster uses that name.
func Drained(n *v1.Node) bool { return node.Drained(n) }

// Failing forwards to [node.Failing].
//
// Deprecated: Roster uses that name.
func Failing(n *v1.Node, a *v1.Assignment) *v1.Reason { return node.Failing(n, a) }

// Fails forwards to [node.Fails].
//
// Deprecated: Roster uses that name.
func Fails(r *v1.ServiceReport) bool { return node.Fails(r) }

// Gone forwards to [node.Closed].
//
// Deprecated: Roster uses that name.
func Gone(n *v1.Node, service string) bool { return node.Closed(n, service) }

// HasUsers forwards to [node.HasUsers].
//
// Deprecated: Roster uses that name.
func HasUsers(n *v1.Node, service string) bool { return node.HasUsers(n, service) }

// InDNS forwards to [node.InDNS].
//
// Deprecated: Roster uses that name.
func InDNS(d *v1.Dns, n *v1.Node, service string) bool { return node.InDNS(d, n, service) }

// IsUnknown forwards to [node.IsUnknown].
//
// Deprecated: Roster uses that name.
func IsUnknown(r *v1.ServiceReport, what v1.Observed) bool { return node.IsUnknown(r, what) }

// Live forwards to [node.Live].
//
// Deprecated: Roster uses that name.
func Live(n *v1.Node) bool { return node.Live(n) }

// Local forwards to [node.Local].
//
// Deprecated: Roster uses that name.
const Local = node.Local

// MayStillStart forwards to [node.MayStillStart].
//
// Deprecated: Roster uses that name.
func MayStillStart(n *v1.Node, a *v1.Assignment, r *v1.ServiceReport, policy *v1.Policy, now time.Time) bool {
	return node.MayStillStart(n, a, r, policy, now)
}

// NeverPassed forwards to [node.CountsUnproven].
//
// Deprecated: Roster uses that name.
func NeverPassed(n *v1.Node, service string) bool { return node.CountsUnproven(n, service) }

// Observes forwards to [node.Observes].
//
// Deprecated: Roster uses that name.
func Observes(n *v1.Node) bool { return node.Observes(n) }

// OutOfDNS forwards to [node.OutOfDNS].
//
// Deprecated: Roster uses that name.
func OutOfDNS(d *v1.Dns, n *v1.Node, service string) bool { return node.OutOfDNS(d, n, service) }

// Outbound forwards to [node.Outbound].
//
// Deprecated: Roster uses that name.
const Outbound = node.Outbound

// QueueMoveFailure forwards to [node.QueueMoveFailure].
//
// Deprecated: Roster uses that name.
func QueueMoveFailure(n *v1.Node) *v1.Reason { return node.QueueMoveFailure(n) }

// QueueReports forwards to [node.QueueReports].
//
// Deprecated: Roster uses that name.
func QueueReports(n *v1.Node, daemon string) (all []*v1.ServiceReport) {
	return node.QueueReports(n, daemon)
}

// Ready forwards to [node.CountsForFloor].
//
// Deprecated: Roster uses that name.
func Ready(n *v1.Node, service string) bool { return node.CountsForFloor(n, service) }

// ReplacedDaemon forwards to [node.ReplacedDaemon].
//
// Deprecated: Roster uses that name.
func ReplacedDaemon(c *v1.ServiceClaim) (daemon string, ready bool) { return node.ReplacedDaemon(c) }

// Report forwards to [node.Report].
//
// Deprecated: Roster uses that name.
func Report(n *v1.Node, service string) *v1.ServiceReport { return node.Report(n, service) }

// RunningQueueMove forwards to [node.RunningQueueMove].
//
// Deprecated: Roster uses that name.
func RunningQueueMove(n *v1.Node) *v1.QueueMove { return node.RunningQueueMove(n) }

// Runs forwards to [node.StillRuns].
//
// Deprecated: Roster uses that name.
func Runs(n *v1.Node, service string) bool { return node.StillRuns(n, service) }

// SameNotice forwards to [node.SameNotice].
//
// Deprecated: Roster uses that name.
func SameNotice(a, b *v1.Notice) bool { return node.SameNotice(a, b) }

// Sender forwards to [node.Sender].
//
// Deprecated: Roster uses that name.
func Sender(n *v1.Node) *v1.Sender { return node.Sender(n) }

// SenderAddresses forwards to [node.SenderAddresses].
//
// Deprecated: Roster uses that name.
func SenderAddresses(n *v1.Node) []string { return node.SenderAddresses(n) }

// SenderFaults forwards to [health.SenderFaults].
//
// Deprecated: Roster uses that name.
func SenderFaults(n *v1.Node, domains []string) []*v1.SenderFault {
	return health.SenderFaults(n, domains)
}

// SenderRefused forwards to [health.SenderRefused].
//
// Deprecated: Roster uses that name.
func SenderRefused(n *v1.Node, domains []string) *v1.SenderFault {
	return health.SenderRefused(n, domains)
}

// Sends forwards to [health.Sends].
//
// Deprecated: Roster uses that name.
func Sends(n *v1.Node, name string) bool { return health.Sends(n, name) }

// Serves forwards to [node.Serves].
//
// Deprecated: Roster uses that name.
func Serves(r *v1.ServiceReport) bool { return node.Serves(r) }

// Serving forwards to [node.Serving].
//
// Deprecated: Roster uses that name.
func Serving(n *v1.Node, service string) bool { return node.Serving(n, service) }

// SlotGone forwards to [node.SlotGone].
//
// Deprecated: Roster uses that name.
func SlotGone(n *v1.Node, services []string, policy *v1.Policy, now time.Time) bool {
	return node.SlotGone(n, services, policy, now)
}

// StartDeadline forwards to [node.StartDeadline].
//
// Deprecated: Roster uses that name.
const StartDeadline = node.StartDeadline

// Store forwards to [node.Store].
//
// Deprecated: Roster uses that name.
func Store(n *v1.Node, service string) string { return node.Store(n, service) }

// Stranded forwards to [node.Stranded].
//
// Deprecated: Roster uses that name.
func Stranded(n *v1.Node) *v1.Reason { return node.Stranded(n) }

// Unplaced forwards to [node.Unplaced].
//
// Deprecated: Roster uses that name.
func Unplaced(n *v1.Node, service string) bool { return node.Unplaced(n, service) }

// Users forwards to [node.Users].
//
// Deprecated: Roster uses that name.
func Users(n *v1.Node) *v1.UserReport { return node.Users(n) }

// Verdict forwards to [node.Verdict].
//
// Deprecated: Roster uses that name.
func Verdict(n *v1.Node, service string) v1.Verdict { return node.Verdict(n, service) }

// WasReady forwards to [node.WasReady].
//
// Deprecated: Roster uses that name.
func WasReady(n *v1.Node, service string) bool { return node.WasReady(n, service) }

// GuardFault forwards to [health.GuardFault].
//
// Deprecated: Roster uses that name.
func GuardFault(n *v1.Node, by v1.Grouping) string { return health.GuardFault(n, by).String() }

// Remaining is the released form of [node.Remaining].
//
// Deprecated: Roster uses that type.
type Remaining node.Remaining

// InUse forwards to [node.InUse].
//
// Deprecated: Roster uses that name.
func InUse(n *v1.Node) Remaining { return Remaining(node.InUse(n)) }

// Ending forwards to [node.Ending].
//
// Deprecated: Roster uses that name.
func Ending(n *v1.Node) Remaining { return Remaining(node.Ending(n)) }

// None reports whether nothing is left.
func (l Remaining) None() bool { return node.Remaining(l).None() }

// Reason returns what is left on a node as a reason; nil if nothing is left.
func (l Remaining) Reason(id string) *v1.Reason { return node.Remaining(l).Reason(id) }

// Notice is the released form of [node.Notice].
//
// Deprecated: Roster uses that type.
type Notice node.Notice

// Notices forwards to [node.Notices].
//
// Deprecated: Roster uses that name.
func Notices(n *v1.Node) []Notice {
	return slice.Map(node.Notices(n), func(one node.Notice) Notice { return Notice(one) })
}

// Reason returns the notice as a reason.
func (n Notice) Reason() *v1.Reason { return node.Notice(n).Reason() }

// MayHideFailure reports whether users may fail now although the node's services are ready.
func (n Notice) MayHideFailure() bool { return node.Notice(n).MayHideFailure() }

// StoreUsers is the released form of [node.StoreUsers].
//
// Deprecated: Roster uses that type.
type StoreUsers []storeUsers

type storeUsers node.StoreSeries

// UsersOfStores forwards to [node.UsersOfStores].
//
// Deprecated: Roster uses that name.
func UsersOfStores(nodes []*v1.Node) StoreUsers {
	return slice.Map(node.UsersOfStores(nodes), func(s node.StoreSeries) storeUsers { return storeUsers(s) })
}

// Conflict returns why a daemon of a node must not use its store, or nil if it may.
func (all StoreUsers) Conflict(id string, d *v1.DaemonReport) *v1.Reason {
	series := slice.Map(all, func(s storeUsers) node.StoreSeries { return node.StoreSeries(s) })
	return node.StoreUsers(series).Conflict(id, d)
}

// Mailboxes are those of a service in one place: in a shared store, or on the disk of a node.
//
// Deprecated: Roster uses [health.Group].
type Mailboxes struct{ Service, Store, Node string }

// MailboxesOf forwards to [health.GroupOf].
//
// Deprecated: Roster uses that name.
func MailboxesOf(n *v1.Node, service string) Mailboxes { return Mailboxes(health.GroupOf(n, service)) }

// MayBeOn forwards to [health.Group.MayBeOn].
//
// Deprecated: Roster uses that name.
func (m Mailboxes) MayBeOn(n *v1.Node) bool { return health.Group(m).MayBeOn(n) }

// WithSharedFailures returns copies in which a check that has only ever failed makes its service sick,
// if a node with the same mailboxes is sick, or has not served since it was.
//
// Deprecated: Roster judges a service by its grade.
func WithSharedFailures(nodes []*v1.Node) []*v1.Node {
	sick := health.FindSickGroups(nodes)
	if len(sick) == 0 {
		return nodes
	}
	return slice.Map(nodes, func(n *v1.Node) *v1.Node {
		for _, r := range n.GetReports() {
			if node.CountsForFloor(n, r.GetService()) && sick.Include(n, r.GetService()) {
				n = withFailedCheck(n, r.GetService())
			}
		}
		return n
	})
}

// withFailedCheck returns a node on which a service was ready, and is sick now.
func withFailedCheck(n *v1.Node, service string) *v1.Node {
	r, a := proto.CloneOf(node.Report(n, service)), node.CopyAssignment(node.Assignment(n, service))
	r.CheckFailed, a.UnreadyTime = true, a.GetChangeTime()
	n = node.Copy(n)
	n.Reports, n.Assignments = With(n.GetReports(), r), slices.Clone(n.GetAssignments())
	n.Assignments[slices.Index(n.Assignments, node.Assignment(n, service))] = a
	return n
}

// Proven reports whether a service is ready, and its check has not only ever failed.
//
// Deprecated: Roster judges a service by its grade.
func Proven(n *v1.Node, service string) bool {
	return node.CountsForFloor(n, service) && !node.CountsUnproven(n, service)
}

// FailsOrDrainsSick is like Fails, and also holds for a service whose check fails while it drains.
//
// Deprecated: Roster judges a service by its grade.
func FailsOrDrainsSick(r *v1.ServiceReport) bool { return node.Fails(r) || r.GetCheckFailed() }

// MayLoseClients reports whether the other nodes decide if a service gets clients.
//
// Deprecated: Roster judges a service by its grade.
func MayLoseClients(r *v1.ServiceReport) bool {
	return FailsOrDrainsSick(r) || node.Serves(r) && CertificateRefused(r)
}

// CertificateRefused reports whether clients refuse the certificate of a service, or would after its start.
//
// Deprecated: Roster judges a service by its grade.
func CertificateRefused(r *v1.ServiceReport) bool { return r.GetCertificate().Refused() }

// MayWork reports whether a service is ready, or is sick after it was ready. Its check may be wrong,
// so the users of a store keep their last such node.
//
// Deprecated: Roster judges a service by its grade.
func MayWork(n *v1.Node, service string) bool {
	verdict := node.Verdict(n, service)
	becameSick := verdict == v1.Verdict_VERDICT_SICK && node.WasReady(n, service)
	return verdict == v1.Verdict_VERDICT_READY || becameSick
}
