package effect

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Ready updates an unpublished record after the readiness of a service changed.
//
// If the service is no longer ready, Ready records the leader's time, since the agent
// only reports when its last attempt began. If the service became ready, Ready removes
// its backoff. With local storage, Ready also records that this node has the mailboxes.
func Ready(n *v1.Node, service string, ready bool, now time.Time) {
	a := node.Assignment(n, service)
	if !ready {
		if serves(a) && a.GetUnreadyTime() == nil {
			edit(n, service, func(a *v1.Assignment) { a.UnreadyTime = timestamppb.New(now) })
		}
		return
	}
	if a.GetUnreadyTime() != nil {
		edit(n, service, func(a *v1.Assignment) { a.UnreadyTime = nil })
	}
	if slices.ContainsFunc(n.GetBackoffs(), func(t *v1.Backoff) bool { return t.GetService() == service }) {
		n.Backoffs = slices.DeleteFunc(slices.Clone(n.GetBackoffs()), func(t *v1.Backoff) bool { return t.GetService() == service })
	}
	keepMailboxes(n, service)
}

// KeepMailboxes records, in an unpublished record, that the ready services with local
// storage have mailboxes on the node's disk.
func KeepMailboxes(n *v1.Node) {
	for _, a := range n.GetAssignments() {
		if node.CountsForFloor(n, a.GetService()) {
			keepMailboxes(n, a.GetService())
		}
	}
}

func keepMailboxes(n *v1.Node, service string) {
	if node.Claim(n, service).GetStorage() != node.Local || slices.Contains(n.GetLocalData(), service) {
		return
	}
	n.LocalData = append(slices.Clone(n.GetLocalData()), service)
	slices.Sort(n.LocalData)
}

// Follow calls Ready for each service whose readiness differs between two records.
func Follow(before, after *v1.Node, now time.Time) {
	for _, a := range after.GetAssignments() {
		service := a.GetService()
		if was, is := node.CountsForFloor(before, service), node.CountsForFloor(after, service); was != is {
			Ready(after, service, is, now)
		}
	}
}

// MarkStarting returns the reports with the chosen services set from serving to starting.
// They are ready again only after the agent reports them again.
func MarkStarting(reports []*v1.ServiceReport, chosen func(service string) bool, now time.Time) []*v1.ServiceReport {
	var out []*v1.ServiceReport
	for i, r := range reports {
		if !node.Serves(r) || !chosen(r.GetService()) {
			continue
		}
		if out == nil {
			out = slices.Clone(reports)
		}
		out[i] = &v1.ServiceReport{
			Service: r.GetService(), State: v1.ServiceState_SERVICE_STATE_STARTING,
			ChangeTime: timestamppb.New(now), Sessions: r.Sessions, QueuedMessages: r.QueuedMessages, Pid: r.GetPid(), Certificate: r.GetCertificate(),
			Signals: r.GetSignals(), StartDuration: r.GetStartDuration(), Unsteady: r.GetUnsteady(),
		}
	}
	if out == nil {
		return reports
	}
	return out
}
