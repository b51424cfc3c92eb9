package main

import (
	"context"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"roster/agent"
)

// runWithReload runs an agent until ctx ends. At each SIGHUP it loads the config
// and starts a new agent with it. The daemons continue to run.
func runWithReload(ctx context.Context, logger *slog.Logger, load func() (*agent.Agent, error)) error {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	a, err := load()
	for err == nil && ctx.Err() == nil {
		a, err = runUntilReloaded(ctx, a, logger, hangups, load)
	}
	return err
}

// runUntilReloaded runs an agent, and returns the next one. It returns nil if ctx
// ended.
func runUntilReloaded(ctx context.Context, a *agent.Agent, logger *slog.Logger, hangups <-chan os.Signal, load func() (*agent.Agent, error)) (*agent.Agent, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	defer notifyWhenReady(a.Started(), logger)()
	ended := make(chan error, 1)
	go func() { ended <- a.Run(ctx) }()
	for {
		select {
		case err := <-ended:
			return nil, err
		case <-hangups:
		}
		next, err := load()
		if err != nil {
			logger.Error("SIGHUP: the new config has an error; the agent keeps the old one", "error", err)
			continue
		}
		logger.Info("SIGHUP: the config was read again")
		stop()
		return next, <-ended
	}
}
