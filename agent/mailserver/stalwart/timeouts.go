package stalwart

import (
	"context"

	"roster/agent/mailserver/stalwart/postgres"
	"roster/agent/watch/timeouts"
	v1 "roster/proto/roster/v1"
)

var _, _ timeouts.Teller = (*Driver)(nil), (*Foreign)(nil)

// StoreTimeouts implements timeouts.Teller.
func (d *Driver) StoreTimeouts(ctx context.Context) *v1.StoreTimeouts {
	if d.local.Config.GetConfig() == "" {
		return nil
	}
	return postgres.Timeouts(ctx, d.local.Config.GetConfig(), d.local.Variables())
}

// StoreTimeouts is like Driver.StoreTimeouts.
func (f *Foreign) StoreTimeouts(ctx context.Context) *v1.StoreTimeouts { return f.d.StoreTimeouts(ctx) }
