package config

import (
	"slices"

	"roster/internal/load/metric"
	"roster/proto/readable"
	filev1 "roster/proto/roster/file/v1"
	"roster/proto/strictyaml"
)

// metrics checks the operator's own metrics of a service.
func (c *checker) metrics(s *filev1.ServiceConfig, service strictyaml.Path) {
	for i, m := range s.GetMetrics() {
		at := service.To("metrics").Item(i)
		switch {
		case i == metric.MaxOwn:
			c.add(at, "remove some", "service %s has more than %d metrics", s.GetName(), metric.MaxOwn)
		case m.GetName() == "":
			c.add(at.To("name"), "give it one, as `name: logins`", "a metric of service %s has no name", s.GetName())
		case slices.ContainsFunc(s.GetMetrics()[:i], func(other *filev1.MetricConfig) bool { return other.GetName() == m.GetName() }):
			c.add(at.To("name"), "keep one of them", "service %s has the metric %s twice", s.GetName(), m.GetName())
		default:
			c.named(at.To("name"), metric.Check, m.GetName())
		}
		if len(m.GetCommand()) == 0 || m.GetCommand()[0] == "" {
			c.add(at.To("command"), "give a command that prints a number, as `command: [/usr/local/bin/count-logins]`", "metric %s has no command", m.GetName())
		}
		if store := m.GetStore(); store == LocalStorage || readable.Line(store, metric.MaxStore) != store {
			c.add(at.To("store"), "write a short name such as nfs-1, or remove `store` if the number is this node's own", "%q is not a name of a shared store", store)
		}
	}
}
