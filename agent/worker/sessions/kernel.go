package sessions

import (
	"slices"
	"time"

	"roster/agent/daemon/sockets"
	v1 "roster/proto/roster/v1"
)

// Kernel is the mailserver.SessionView of this host.
type Kernel struct{}

// Endpoints implements mailserver.SessionView.
func (Kernel) Endpoints(services []*v1.ServiceClaim, i int, pid int64) []*v1.Endpoint {
	claims, _ := sockets.Complete(services, int(pid))
	return claims[i].GetEndpoints()
}

// Remote implements mailserver.SessionView.
func (Kernel) Remote(endpoints []*v1.Endpoint, _ int) (int, error) {
	open, err := sockets.Connections(endpoints)
	return len(sockets.Remote(open)), err
}

// Mute implements mailserver.SessionView.
func (Kernel) Mute(endpoints []*v1.Endpoint, long time.Duration) bool {
	open, err := sockets.Connections(endpoints)
	return err == nil && !anyServed(sockets.Remote(open), long)
}

// anyServed reports whether the server has sent data on a connection within some time.
func anyServed(open []sockets.Connection, within time.Duration) bool {
	return slices.ContainsFunc(open, func(c sockets.Connection) bool { return c.Sent > 0 && c.Unserved < within })
}

// CanReset implements mailserver.SessionView.
func (Kernel) CanReset() bool { return true }
