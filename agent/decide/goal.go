package decide

import (
	"cmp"
	"maps"
	"slices"
	"time"

	v1 "roster/proto/roster/v1"
)

// Goal is the part of the held set that concerns one daemon.
type Goal struct {
	// Known is false while the agent has no set. The agent then neither starts nor stops
	// services.
	Known    bool
	Services map[string]Request
	// NodeDrains means that the node has a drain, so an operator may be working on the host.
	NodeDrains bool
	// StopsDaemon means that a maintenance replaces the daemon, so it must not run without a service.
	StopsDaemon bool
	// KeepsQueue means that a maintenance leaves queued mail on the disk.
	KeepsQueue bool
	// Serial increases whenever the goal changes. Set names the first set that had it, for the log.
	Serial uint64
	Set    string
}

// Request is the part of the held set that concerns one service.
type Request struct {
	// Wanted is unspecified if the set does not name the service.
	Wanted v1.Wanted
	// Since identifies a drain. It is the leader's time and is never compared
	// with this host's clock.
	Since time.Time
	// Delay is how long a draining service still accepts new sessions. Timeout
	// is how long the remaining sessions may take after that.
	Delay, Timeout time.Duration
	// Idle is how long a session may be quiet during the drain. 0 means no limit.
	Idle time.Duration
	// Retry is when an operator last asked for an immediate retry, by the
	// leader's clock.
	Retry time.Time
	// Unplaced is true if the agent observes the service, and it gets no clients until a pool has it.
	Unplaced bool
	// Standby is true for a task that another node runs.
	Standby bool
	// Blocked is the reason why the agent may not change the service.
	Blocked Restraint
}

// Restraint says why an agent may not apply a service's assignment. The zero
// value allows everything.
type Restraint struct {
	// Observe means that the agent only observes.
	Observe bool
	// Why is the reason for a freeze, for operators. It is "" if the service is
	// not frozen.
	Why string
	// Restarts means that a crashed daemon is started again although the
	// service is frozen.
	Restarts bool
}

// Forbids reports whether the agent may not bring the service to the wanted state.
func (r Restraint) Forbids(wanted v1.Wanted) bool {
	return r.Observe || r.Why != "" && !(r.Restarts && wanted == v1.Wanted_WANTED_SERVING)
}

// Equal reports whether both goals have the same requests.
func (g Goal) Equal(other Goal) bool {
	sameOrders := g.NodeDrains == other.NodeDrains && g.StopsDaemon == other.StopsDaemon && g.KeepsQueue == other.KeepsQueue
	return g.Known == other.Known && sameOrders && maps.Equal(g.Services, other.Services)
}

// asks reports whether one of the requests fits.
func (g Goal) asks(fits func(Request) bool) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(g.Services)), fits)
}

// WantsNothing reports whether the set names none of the daemon's services.
func (g Goal) WantsNothing() bool {
	return !g.asks(func(r Request) bool { return r.Wanted != v1.Wanted_WANTED_UNSPECIFIED })
}

// IsSpare reports whether the daemon has no service, and the agent could start one.
func (g Goal) IsSpare() bool {
	blocked := g.asks(func(r Request) bool { return r.Blocked.Forbids(v1.Wanted_WANTED_SERVING) })
	return g.Known && g.WantsNothing() && !g.StopsDaemon && !blocked
}

// Rests reports whether each service serves or is stopped, as the goal wants it. No decision
// depends on the number of sessions then, so that number may be some seconds old.
func (g Goal) Rests(services []string, state func(service string) v1.ServiceState) bool {
	return !g.WantsNothing() && !slices.ContainsFunc(services, func(name string) bool {
		if g.Services[name].Wanted == v1.Wanted_WANTED_SERVING {
			return state(name) != serving
		}
		return state(name) != stopped
	})
}

// Starts reports whether the goal makes the daemon run.
func (g Goal) Starts() bool {
	return g.asks(func(r Request) bool { return r.Wanted == v1.Wanted_WANTED_SERVING && !r.Blocked.Forbids(r.Wanted) })
}

// TakesOver reports whether the goal allows the agent to take over a daemon
// that is already running.
func (g Goal) TakesOver() bool {
	return g.asks(func(r Request) bool { return r.Wanted != v1.Wanted_WANTED_UNSPECIFIED && !r.Blocked.Forbids(r.Wanted) })
}

// LetsGo reports whether a member has told the agent to only observe the daemon. A freeze or a missing set
// does not mean that: the process that the agent has started is still its own.
func (g Goal) LetsGo() bool {
	return g.Known && g.asks(func(r Request) bool { return r.Blocked.Observe })
}

// AllowsReplacement reports whether a repair may replace the running process, which ends its sessions.
func (g Goal) AllowsReplacement(neverStop []string) bool {
	for name, r := range g.Services {
		if r.Blocked != (Restraint{}) || r.Wanted == v1.Wanted_WANTED_DRAINING || slices.Contains(neverStop, name) {
			return false
		}
	}
	return g.Known && !g.StopsDaemon
}

// RepairRefusal returns why the members allow no repair that they have not ordered, or "". ack is their last
// acknowledgement, or nil.
func RepairRefusal(ack *v1.HeartbeatAck, age time.Duration) string {
	switch {
	case ack == nil || age > ConfirmedFor:
		return "the agent reaches no member"
	case ack.GetAllowsRepairs():
		return ""
	}
	return cmp.Or(ack.GetRepairRefusal(), "its member does not allow it")
}
