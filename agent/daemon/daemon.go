// Package daemon defines the interface between an agent and the drivers that
// run daemons on its host. A daemon is one server process, with its children,
// that serves one or more services.
//
// The package owns the interface, and the errors that callers must handle. It must not
// know members, assignments or probes. The packages below it are the drivers and the
// code that they share. Begin reading at Driver. Package conformance has the tests that
// every driver must pass.
package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os/exec"
	"slices"
	"time"

	"roster/agent/daemon/sockets"
	v1 "roster/proto/roster/v1"
)

// Driver runs one daemon. Any goroutine may call its methods at any time, but
// the agent never calls Set twice at once.
type Driver interface {
	// Set makes the daemon accept new sessions for exactly the services that
	// are Open. It starts the daemon if it does not run and a service is not
	// Absent. It takes over a daemon that is already running. It stops the
	// daemon if every service is Absent, unless the set has Idle. It does not change
	// what is already correct, so it may be called again after any error.
	//
	// Set never waits for sessions to end. It need not wait until a new service
	// answers; the agent's probes check that. If ctx ends, Set returns soon,
	// and the next Set continues from there.
	Set(ctx context.Context, want Set) error

	// Observe returns the current state and changes nothing.
	Observe(ctx context.Context) (Observation, error)

	// Close releases the driver's resources. Daemons that can run without this
	// process keep running.
	Close() error
}

// Mode says whether a service accepts new sessions.
type Mode uint8

// Modes. The zero value is Absent, so a Set need not name services that are not
// served.
const (
	// Absent means that the service is not served. Remaining sessions are
	// closed.
	Absent Mode = iota
	// Closed means that new sessions are refused and existing ones continue. A
	// driver that cannot refuse new sessions still accepts them.
	Closed
	// Open means that new sessions are accepted.
	Open
)

// String returns the mode's name for logs.
func (m Mode) String() string {
	return [...]string{Absent: "absent", Closed: "closed", Open: "open"}[m]
}

// Set has the mode of each service of a daemon, by name.
type Set map[string]Mode

// Idle is a key of a Set that is not a service. With the mode Closed, it makes the daemon
// run although every service is Absent. The agent uses it only for a daemon that has
// `keep_running`, or that another daemon needs.
//
// With the mode Open, the driver takes over a daemon that runs, and neither starts nor
// replaces a process. The agent uses that for a daemon that it stops next.
const Idle = ""

// Runs reports whether the daemon must run for this set.
func (s Set) Runs() bool {
	for _, mode := range s {
		if mode != Absent {
			return true
		}
	}
	return false
}

// Observation is the state of a daemon.
type Observation struct {
	// Running is true if the daemon runs and belongs to this driver: the driver
	// started it or took it over, now or in an earlier agent process with the
	// same folder.
	Running bool
	// Adoptable is true if a daemon runs that this driver did not start, and
	// that the next Set will take over. Running is false then.
	Adoptable bool
	// Crashed is true if the daemon does not run although no Set stopped it:
	// the daemon or its host failed. Its mail queue may still have messages.
	Crashed bool
	// Unfinished is true if an interrupted Set left something behind, such as an old process.
	// That Set may have run in an earlier agent process. Set must be called again.
	Unfinished bool
	// Partial is true if the running process cannot serve some service that has ports.
	// Starting such a service requires a new process.
	Partial bool
	// TakesHeader is true if all endpoints take the PROXY header from the balancers of Spec.Callers, whatever
	// the config says. Without a process, it speaks of the next one.
	TakesHeader bool
	// PID is the process that serves, or that could be taken over. 0 means
	// unknown.
	PID int64
	// Started is when that process started. It changes with each restart.
	Started time.Time
	// Services has the state of every service in the driver's Spec.
	Services map[string]Service
	// Queued is the number of accepted messages that are stored only on this
	// host, even if the daemon crashed. Nil means unknown.
	Queued *uint32
	// Push says for which accounts the daemon sends push. Nil means that it is unknown, or that
	// the daemon has no shards.
	Push *v1.PushShards
	// Detail is an explanation for operators, such as how the daemon ended.
	Detail string
	// Fix says what operators can do about Detail. It may be empty.
	Fix string
	// Notices say what could not be observed, and which risks were found.
	Notices []Notice
}

// Service is the state of one service.
type Service struct {
	// Mode is the current mode, even if another program changed it.
	Mode Mode
	// Sessions is the number of open sessions. Nil means that they are not
	// counted.
	Sessions *uint32
}

// Watcher is a driver that detects the end of its daemon immediately.
type Watcher interface {
	// Ended returns a channel that is closed when the current process ends. It
	// returns nil if no process runs.
	Ended() <-chan struct{}
}

// SessionEnder is a driver that can end single sessions gracefully, for example with an
// IMAP BYE. For other drivers the agent closes the connections.
type SessionEnder interface {
	// EndSessions ends sessions of a service, up to the limit most. It returns
	// errors.ErrUnsupported if the daemon's config has no command for it; then the agent
	// closes the connections.
	EndSessions(ctx context.Context, service string, most int) error
}

// QueueGuard is a driver whose Set fails if it has stopped the daemon with mail in its queue.
type QueueGuard interface {
	// AllowQueuedMail says whether the next calls of Set may leave mail there. The default is false.
	AllowQueuedMail(allowed bool)
}

// SelfStarter is a driver whose daemon may start without the agent, for example
// at boot. Clients must not reach the daemon while no service is wanted.
type SelfStarter interface{ StartsItself() }

// Selector is a driver that can tell services apart although they share a port.
type Selector interface {
	// ClosesAlone reports whether the daemon itself can refuse new sessions of
	// a service without a new process, while another service stays open at the
	// same endpoints.
	ClosesAlone(service string) bool
}

// Describer is a driver that knows which software its daemon is.
type Describer interface{ Software() Software }

// Software has what the agent must know about a daemon's software. The zero value fits most daemons.
type Software struct {
	// Name is shown in reports.
	Name string
	// Program prints its version for VersionFlag. ConfigFile may be empty.
	Program, VersionFlag, ConfigFile string
	// Own is true if the driver itself runs Program, with Env, and writes its config.
	Own bool
	Env map[string]string
	// RunAs may give a command of Program the daemon's user. SysProcAttr is not nil. RunAs may be nil.
	RunAs func(*exec.Cmd) `json:"-"`
	// NeedsPermit is true if only one series of versions may use its store, and other nodes may
	// share that. ConfigSeries is the series that can read its config, if that is known.
	NeedsPermit  bool
	ConfigSeries string
	// KnownSeries has the series that the driver was made for. Empty: any.
	KnownSeries []string
	// KeepsBans is true if a new process still refuses the addresses that an old one has banned.
	KeepsBans bool
	// GoodbyeAtStop names a service whose sessions get a goodbye only when the process ends.
	GoodbyeAtStop string
	// AwaitsDeliveries is true if the driver lets deliveries end before it stops a process.
	AwaitsDeliveries bool
}

// Spec has the data that every driver needs.
type Spec struct {
	// Name is the daemon's name. It is a valid file name.
	Name string
	// Node is the id of the agent's node.
	Node string
	// Dir is the daemon's own folder, for records, logs and temporary files.
	Dir string
	// Owner is the random id of the agent's data folder.
	Owner string
	// Known is true if an earlier agent of the node had this daemon, even if it never ran.
	Known bool `json:"-"`
	// Services are the services that the daemon can serve, with their
	// endpoints.
	Services []*v1.ServiceClaim
	// MayStart returns an error if no new process may start. replaces is true while the old
	// one still runs. A driver calls it before it changes anything. It may be nil.
	MayStart func(ctx context.Context, replaces bool) error `json:"-"`
	// StartAdvanced tells the agent that a start makes progress while Set waits for it. It may be nil.
	StartAdvanced func() `json:"-"`
	// Placed reports whether some node has a task assigned; see ServiceClaim.task. It may be nil.
	Placed func(service string) bool `json:"-"`
	// KnownSessions and KnownQueue return counts that the agent has already, so that an observation
	// costs less. If known is false, the driver counts. Both may be nil.
	KnownSessions func() (open sockets.Sessions, known bool) `json:"-"`
	KnownQueue    func() (messages uint32, known bool)       `json:"-"`
	// Callers returns what the members have last said. current is false while the agent has no session with one,
	// since the answer may then be old. It may be nil.
	Callers func() (callers Callers, current bool) `json:"-"`
}

// Callers are the hosts to which an admin has given a job in the cluster, by the addresses from which they
// reach this node. Both lists are sorted.
type Callers struct {
	// Balancers may name a client's address in a PROXY header.
	Balancers []netip.Addr
	// Verifiers send test messages.
	Verifiers []netip.Addr
}

// IsPlaced reports whether a task must run only where it is wanted.
func (s Spec) IsPlaced(service string) bool { return s.Placed != nil && s.Placed(service) }

// Names returns the names of the services, in the order of the config.
func (s Spec) Names() []string {
	names := make([]string, len(s.Services))
	for i, one := range s.Services {
		names[i] = one.GetName()
	}
	return names
}

// CheckSet returns an error if a set names a service that the daemon does not have.
func (s Spec) CheckSet(want Set) error {
	for name := range want {
		if name != Idle && !slices.Contains(s.Names(), name) {
			return fmt.Errorf("daemon %s has no service %s", s.Name, name)
		}
	}
	return nil
}

// Endpoints returns the endpoints of the named services, or of all if services is nil.
func (s Spec) Endpoints(services []string) []*v1.Endpoint {
	var found []*v1.Endpoint
	for _, one := range s.Services {
		if services == nil || slices.Contains(services, one.GetName()) {
			found = append(found, one.GetEndpoints()...)
		}
	}
	return found
}

// Errors that callers handle. Drivers wrap them with a fix.
var (
	// ErrPortTaken means that a program that this driver may not take over
	// listens on a service's port. The driver does not touch it.
	ErrPortTaken = errors.New("another program listens there")
	// ErrClosed means that the driver was closed.
	ErrClosed = errors.New("driver is closed")
)
