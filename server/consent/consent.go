// Package consent owns the exported names for the check of whether an operator accepted the
// consequences of a command. The code is in server/leader. This package must not know
// anything else.
package consent

import (
	"time"

	"roster/fsm"
	storev1 "roster/proto/roster/store/v1"
	"roster/server/leader"
)

// Needed reports whether a command must be checked before it is written.
func Needed(c *storev1.Command) bool { return leader.NeedsConsent(c) }

// Check returns a refusal if the operator did not accept all consequences of a command.
// The PlanBasis holds the topology revision and node generation that Check looked at.
func Check(state *fsm.State, env *storev1.Envelope, now time.Time) (*storev1.PlanBasis, *storev1.Refusal) {
	return new(leader.Planner).Check(state, env, now)
}

// Fault returns the refusal for a command that cannot be planned.
func Fault(err error) *storev1.Refusal { return leader.Fault(err) }
