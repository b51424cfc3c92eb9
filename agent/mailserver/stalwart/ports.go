package stalwart

import (
	"context"
	"slices"

	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	v1 "roster/proto/roster/v1"
)

// lacksNewPort reports whether a wanted service has an endpoint that the process of an earlier agent has not
// opened. Stalwart opens ports only at its start, and the service is not ready without all of them.
func (d *Driver) lacksNewPort(ctx context.Context, want daemon.Set) bool {
	p := d.local.Current(ctx)
	if !p.Ours() || !p.Began().Before(d.opened) {
		return false
	}
	listening, err := sockets.All(sockets.Listening)
	isOpen := func(e *v1.Endpoint) bool { return len(sockets.Among(listening, []*v1.Endpoint{e})) > 0 }
	lacksOne := func(s *v1.ServiceClaim) bool {
		return want[s.GetName()] == daemon.Open && slices.ContainsFunc(s.GetEndpoints(), func(e *v1.Endpoint) bool { return !isOpen(e) })
	}
	hasStarted := slices.ContainsFunc(d.local.Spec.Endpoints(nil), isOpen)
	return err == nil && hasStarted && slices.ContainsFunc(d.local.Spec.Services, lacksOne)
}
