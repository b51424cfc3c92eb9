package decide

import (
	"slices"

	"roster/agent/daemon"
)

// NeedsUnitBlocked reports whether the agent must be the only one that starts the daemon. The daemon's former
// unit would also start a stray again.
func (d Daemon) NeedsUnitBlocked() bool { return d.Goal.TakesOver() || d.StopsStray() }

// MayBlockUnit reports whether the observation allows the first block of the daemon's former unit. Some
// conditions of a start show only while the daemon runs.
func (d Daemon) MayBlockUnit() bool {
	runs := !d.Unseen && (d.Seen.Running || d.Seen.Adoptable)
	return runs && !slices.ContainsFunc(d.Seen.Notices, func(n daemon.Notice) bool { return n.GetCode() == daemon.WarnCannotStart })
}
