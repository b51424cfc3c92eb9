package health

import (
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Assume returns the reports of a node as a forecast expects them after a start or a drain. Neither
// changes the certificate or the checks of the service.
func Assume(n *v1.Node, service string, state v1.ServiceState, since *timestamppb.Timestamp) []*v1.ServiceReport {
	return WithReport(n.GetReports(), Forecast(node.Report(n, service), service, state, since))
}

// WithReport returns the reports with r in place of the old report for its service. It does
// not change the slice passed in.
func WithReport(reports []*v1.ServiceReport, r *v1.ServiceReport) []*v1.ServiceReport {
	out := make([]*v1.ServiceReport, 0, len(reports)+1)
	for _, old := range reports {
		if old.GetService() != r.GetService() {
			out = append(out, old)
		}
	}
	return append(out, r)
}
