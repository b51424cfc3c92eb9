package stalwart

import (
	"context"
	"time"

	"roster/agent/daemon/process"
	"roster/agent/mailserver/stalwart/v016/hearing"
)

// Prepare prepares a start, and calls start with the variables of the process.
func Prepare(ctx context.Context, d *Driver, start func(env []string)) error {
	_, env, err := d.control.Arguments(ctx, process.Instance{Name: "a"})
	if err == nil {
		start(env)
	}
	return err
}

// ShortenStop makes a stop wait only briefly for deliveries and tasks.
func ShortenStop(d *Driver) { d.longestStop = time.Second }

// ShortenHearing lets the part hearing go on without a wait.
func ShortenHearing(d *Driver) {
	d.v016.Part.Times = hearing.Times{MarkerStays: 200 * time.Millisecond}
}
