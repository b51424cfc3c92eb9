package stalwart

import (
	"context"

	"roster/agent/daemon/process"
)

// Prepare prepares a start, and calls start with the variables of the process.
func Prepare(ctx context.Context, d *Driver, start func(env []string)) error {
	_, env, err := d.version.arguments(ctx, process.Instance{Name: "a"})
	if err == nil {
		start(env)
	}
	return err
}
