package stalwart

import (
	"cmp"
	"context"
	"fmt"
	"maps"

	"roster/agent/internal/mailserver/stalwart/local"
)

// A start first decides, and then acts. The functions that decide change nothing, so each
// observation runs them too. Put a new condition of a start into one of them.

// startFault returns why a new process would not start, or nil. p is the current process. Without
// one, the conditions in the database of 0.16 are not tested.
func (d *Driver) startFault(ctx context.Context, p local.Process) error {
	if err := cmp.Or(d.configFault(), d.local.RecentRights().Fault); err != nil {
		return err
	}
	variables := d.local.Variables()
	if !p.Ours() && d.local.NeedsTakeOver(p) {
		inherited, err := p.Heritage()
		if err != nil {
			return nil // it has just ended, or takeOver reports the error
		}
		maps.Copy(inherited, d.local.Config.GetEnv())
		variables = inherited
	}
	return d.series.StartFault(ctx, p, variables)
}

// configFault returns an error if Stalwart's config cannot be read, or is now for another series.
func (d *Driver) configFault() error {
	facts, err := ReadFacts(d.local.Config.GetConfig())
	if err != nil {
		return err
	}
	if facts.Is016 != d.local.Facts.Is016 {
		return fmt.Errorf("%s is now a config of Stalwart %s: put the old one back, or follow the steps for that upgrade", d.local.Config.GetConfig(), facts.Series())
	}
	return nil
}
