package main

import (
	"context"
	"log/slog"
	"sync"

	"roster/cmd/internal/announce"
	"roster/cmd/internal/connect"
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
		v.verifyOver(ctx, watch, link)
		link.Close()
	}
	return nil
}

// verifyOver continues a watch for reconnectEvery, and keeps this host's addresses known meanwhile.
func (v *verifier) verifyOver(ctx context.Context, watch *verify.Watch, link *connect.Link) {
	ctx, cancel := context.WithCancel(ctx)
	var announcing sync.WaitGroup
	defer announcing.Wait()
	defer cancel()
	host := announce.ThisHost()
	host.Via = v.config.Plan.Via
	announcing.Go(func() { host.Keep(ctx, link, watch.Log) })
	watch.RunFor(ctx, link, reconnectEvery)
}
