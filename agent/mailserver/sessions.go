package mailserver

import (
	"context"
	"time"

	"roster/agent/host/procfs"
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
	// Mute reports whether the daemon is known to have sent nothing to any of those sessions for some time.
	Mute(endpoints []*v1.Endpoint, long time.Duration) bool
	// CanReset reports whether sessions can be ended without the driver.
	CanReset() bool
}

// Surplus follows the sessions of one service through one attempt to even them out. About once a second,
// call Count, and then End if sessions are due.
type Surplus interface {
	// Count returns the number of open sessions, and the logins since its first call.
	Count(ctx context.Context, endpoints []*v1.Endpoint) (open int, logins Logins, err error)
	// End ends up to due quiet sessions, and returns their number. If the sessions of a user must end
	// together, there may be up to limit.
	End(ctx context.Context, due, limit int) (ended int, err error)
}

// Logins counts the sessions that have begun. Slow ones had to wait for the daemon. One has stayed if it
// was still open after StaysFor, and had all its answers.
type Logins struct{ Arrived, Slow, Stayed int }

// StaysFor is longer than a failed login takes. Dovecot delays its refusal by up to 17 s, and the kernel cannot
// always tell that wait from a quiet session.
const StaysFor = 20 * time.Second

// SurplusView gives the Surplus of a service. Without one, the agent asks the kernel.
type SurplusView interface {
	// Surplus gets the time for which a quiet session has carried no data.
	Surplus(service string, idle time.Duration) Surplus
}
