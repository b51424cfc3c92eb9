package stalwart

import (
	"cmp"
	"context"
	"maps"

	"roster/agent/mailserver/stalwart/local"
)

// A start first decides, and then acts. The functions that decide change nothing, so each
// observation runs them too. Put a new condition of a start into one of them.

// startFault returns why a new process would not start, or nil. p is the current process. Without
// one, the conditions in the database are not tested.
func (d *Driver) startFault(ctx context.Context, p local.Process) error {
	if err := cmp.Or(d.local.RecentRights().Fault, d.unitFault(ctx)); err != nil {
		return err
	}
	variables := d.local.Variables()
	if d.local.NeedsTakeOver(p) {
		inherited, err := p.Heritage()
		if err != nil {
			return nil // it has just ended, or takeOver reports the error
		}
		maps.Copy(inherited, d.local.Config.GetEnv())
		variables = inherited
	}
	return d.control.StartFault(ctx, p, variables)
}
