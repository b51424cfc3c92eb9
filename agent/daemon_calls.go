package agent

import (
	"context"
	"slices"

	"roster/agent/internal/mailserver/known"
	"roster/internal/users/usergroup"
)

// callsOfHost returns a function that reads what the host's MTAs call. One goroutine may use it.
func (a *Agent) callsOfHost() func(context.Context) []usergroup.Calls {
	callers := known.Callers(a.cfg.Daemons)
	last := make([]usergroup.Calls, len(callers))
	return func(ctx context.Context) []usergroup.Calls {
		for i, caller := range callers {
			if calls, err := caller.Calls(ctx); err == nil { // a running MTA outlives a broken file
				last[i] = calls
			}
		}
		return slices.Clone(last)
	}
}
