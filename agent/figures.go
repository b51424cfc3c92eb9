package agent

import (
	"slices"

	v1 "roster/proto/roster/v1"
)

// figures returns the figures of the services that serve according to reports.
func (a *Agent) figures(reports []*v1.ServiceReport) *v1.Figures {
	all := &v1.Figures{}
	for _, r := range reports {
		m := a.meters[r.GetService()]
		if m == nil || r.GetState() != v1.ServiceState_SERVICE_STATE_SERVING {
			continue
		}
		own := m.figures(r.GetService())
		if a.cfg.Figures != nil {
			own = slices.Concat(a.cfg.Figures(r.GetService()), own)
		}
		for i, f := range own { // the first figure of a metric counts
			if !slices.ContainsFunc(own[:i], func(other *v1.Figure) bool { return other.GetMetric() == f.GetMetric() }) {
				all.Figures = append(all.Figures, &v1.Figure{Service: r.GetService(), Metric: f.GetMetric(), Value: f.GetValue(), Store: f.GetStore()})
			}
		}
	}
	return all
}
