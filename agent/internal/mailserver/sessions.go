package mailserver

import (
	"context"

	"roster/agent/daemon/procfs"
	v1 "roster/proto/roster/v1"
)

// SessionProcesses describes a server that has one process for each session. On SIGTERM, such a
// process says goodbye to its client and ends.
type SessionProcesses struct {
	// Master, Session and Login are names of processes. A login process holds the connections with TLS.
	Master, Session, Login string
	// Users returns the user of each process that serves exactly one session, by pid.
	Users func(_ context.Context, master procfs.ID) (map[int]string, error)
	// Keepalive is what the server sends to a client that waits for nothing.
	Keepalive string
}

// SessionView finds the sessions of a daemon. Without one, the agent asks the kernel.
type SessionView interface {
	// Endpoints returns every address at which the process pid serves services[i].
	Endpoints(services []*v1.ServiceClaim, i int, pid int64) []*v1.Endpoint
	// Remote counts the sessions from other hosts. reported is the driver's count.
	Remote(endpoints []*v1.Endpoint, reported int) (int, error)
	// CanReset reports whether sessions can be ended without the driver.
	CanReset() bool
}
