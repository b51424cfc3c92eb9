package decide

import (
	"slices"

	"roster/agent/daemon"
)

// NeedsUnitBlocked reports whether the agent must be the only one that starts the daemon. The daemon's former
// unit would also start a stray again.
func (d Daemon) NeedsUnitBlocked() bool { return d.Goal.TakesOver() || d.StopsStray() }

// MayBlockUnit reports whether the observation allows the first block of the daemon's former unit. A trial of
// the start must pass too.
func (d Daemon) MayBlockUnit() bool {
	return !d.Unseen && !slices.ContainsFunc(d.Seen.Notices, func(n daemon.Notice) bool { return n.GetCode() == daemon.WarnCannotStart })
}
