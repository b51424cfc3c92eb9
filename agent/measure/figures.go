package measure

import (
	"slices"

	v1 "roster/proto/roster/v1"
)

// Meters has the meter of each service, by name.
type Meters map[string]*Meter

// Add makes a meter that of all services of its daemon.
func (meters Meters) Add(m *Meter) {
	for _, name := range m.cfg.Spec.Names() {
		meters[name] = m
	}
}

// Figures returns the figures of the services that serve according to reports. The results of given
// replace measured figures with the same metric. It may be nil.
func (meters Meters) Figures(reports []*v1.ServiceReport, given func(service string) []*v1.Figure) *v1.Figures {
	all := &v1.Figures{}
	for _, r := range reports {
		m := meters[r.GetService()]
		if m == nil || r.GetState() != v1.ServiceState_SERVICE_STATE_SERVING {
			continue
		}
		own := m.figures(r.GetService())
		if given != nil {
			own = slices.Concat(given(r.GetService()), own)
		}
		for i, f := range own { // the first figure of a metric counts
			if !slices.ContainsFunc(own[:i], func(other *v1.Figure) bool { return other.GetMetric() == f.GetMetric() }) {
				all.Figures = append(all.Figures, &v1.Figure{
					Service: r.GetService(), Metric: f.GetMetric(), Value: f.GetValue(), Store: f.GetStore(), Progress: m.progressFor(r.GetService(), f.GetMetric()),
				})
			}
		}
	}
	return all
}
