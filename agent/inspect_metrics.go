package agent

import (
	"context"
	"os"

	"roster/agent/daemon"
	"roster/agent/internal/measure"
	filev1 "roster/proto/roster/file/v1"
)

// inspectMetrics runs the commands of a service's metrics once. A failure is a fault only if the
// daemon runs.
func inspectMetrics(ctx context.Context, c *filev1.DaemonCheck, spec daemon.Spec, service string) (all []*filev1.MetricCheck) {
	for _, s := range c.GetConfig().GetServices() {
		for _, m := range s.GetMetrics() {
			if s.GetName() != service {
				break
			}
			_ = os.MkdirAll(spec.Dir, 0o700) // without the folder, the command fails
			one := &filev1.MetricCheck{Name: m.GetName()}
			if value, err := measure.Command(ctx, spec, service, m); err == nil {
				one.Value = &value
			} else if one.Error = err.Error(); c.GetRunning() {
				c.Faults = append(c.Faults, one.GetError())
			}
			all = append(all, one)
		}
	}
	return all
}
