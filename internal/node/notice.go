package node

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Notice is a notice of an agent, with all services that it is reported for.
type Notice struct {
	*v1.Notice
	Node     string
	Services []string
}

// Notices returns the notices in the last reports of a node, each one once.
func Notices(n *v1.Node) (all []Notice) {
	for _, r := range n.GetReports() {
		for _, one := range r.GetNotices() {
			i := slices.IndexFunc(all, func(known Notice) bool { return proto.Equal(known.Notice, one) })
			if i < 0 {
				i, all = len(all), append(all, Notice{Notice: one, Node: n.GetId()})
			}
			all[i].Services = append(all[i].Services, r.GetService())
		}
	}
	return all
}

// Reason returns the notice as a reason.
func (n Notice) Reason() *v1.Reason {
	return reasons.OfNotice(n.Notice, n.Node, reasons.List(n.Services))
}

// MayHideFailure reports whether users may fail now although the node's services are ready. An
// unknown count only makes drains slower.
func (n Notice) MayHideFailure() bool {
	switch n.GetUnknown() {
	case v1.Observed_OBSERVED_SESSIONS, v1.Observed_OBSERVED_QUEUE, v1.Observed_OBSERVED_DELIVERIES:
		return false
	}
	return n.GetHappenTime() == nil && !n.GetAdvice()
}

// SameNotice reports whether two notices are equal, apart from their texts.
func SameNotice(a, b *v1.Notice) bool {
	return a.GetUnknown() == b.GetUnknown() && a.GetCode() == b.GetCode() && proto.Equal(a.GetHappenTime(), b.GetHappenTime())
}

// IsUnknown reports whether a report says that an observation is unknown.
func IsUnknown(r *v1.ServiceReport, what v1.Observed) bool {
	return slices.ContainsFunc(r.GetNotices(), func(n *v1.Notice) bool { return n.GetUnknown() == what })
}
