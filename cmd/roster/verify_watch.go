package main

import (
	"context"
	"log/slog"

	"roster/internal/verify"
)

// keepVerifying makes rounds and reports them, until ctx ends.
func (v *verifier) keepVerifying(ctx context.Context) error {
	watch := &verify.Watch{
		Name: v.name, Interval: v.interval, Round: verify.New(v.config).Round, Logins: verify.Logins(v.config.Accounts),
		Log: slog.New(slog.NewTextHandler(v.sh.err, nil)),
	}
	v.sh.connect.RunAsService(watch.Log)
	for ctx.Err() == nil {
		link, err := v.sh.connect.Open()
		if err != nil {
			return err
		}
		watch.RunFor(ctx, link, reconnectEvery)
		link.Close()
	}
	return nil
}
