package render

import (
	"context"
	"fmt"
	"time"
)

// reloadTakes is how long a program may be busy with a reload after the command has returned.
const reloadTakes = 3 * time.Second

// Reloads installs one file after another. HAProxy ignores the signal for a reload while it
// reloads, and would keep the older file. So a reload that came soon after another is repeated once.
type Reloads struct {
	last   time.Time
	repeat bool
}

// Install is like Target.Install. Call it regularly, also while the text stays the same.
func (r *Reloads) Install(ctx context.Context, t Target, text []byte) (changed bool, err error) {
	soon := time.Since(r.last) < reloadTakes
	switch changed, err = t.Install(ctx, text); {
	case err != nil || t.Reload == "":
	case changed:
		r.last, r.repeat = time.Now(), soon
	case r.repeat && !soon:
		if err := run(ctx, t.Reload); err != nil {
			return false, fmt.Errorf("%w: %w", ErrReload, err)
		}
		r.last, r.repeat = time.Now(), false
	}
	return changed, err
}
