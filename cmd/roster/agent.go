package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"roster/agent"
)

func newAgent(sh *shell) *cobra.Command {
	var path string
	var logging logFlags
	cmd := &cobra.Command{
		Use:   "agent",
		Short: "Run the agent of this mail node",
		Long: `Run the agent of this mail node. The config file lists the services that the node can run.

When the agent stops, the node's services continue to run. When the agent starts again, it
takes control of them.

On SIGHUP, the agent reads the config file again. If the file has an error, the agent logs
the error and keeps the old config.`,
	}
	cmd.AddCommand(newAgentCheck(sh), newAgentJoin(sh), newAgentDiscover(sh), newAgentEnable(sh), newAgentGiveBack(sh), newAgentProxyHeader(sh), newAgentQuotaPolicy(sh))
	addAgentConfigFlag(cmd, &path)
	logging.addTo(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		logger, err := logging.logger(sh.err)
		if err != nil {
			return err
		}
		showState := unitStatus(os.Getenv("NOTIFY_SOCKET"))
		return runWithReload(cmd.Context(), logger, func() (*agent.Agent, error) {
			config, err := agent.LoadOwnConfig(path)
			if err != nil {
				return nil, err
			}
			config.Version, config.Logger, config.OnLinkState = buildVersion(), logger, showState
			a, err := agent.New(config)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", path, err)
			}
			return a, nil
		})
	}
	return cmd
}

// defaultAgentConfig is the config file that the agent's unit reads.
const defaultAgentConfig = "/etc/roster/agent.yaml"

func addAgentConfigFlag(cmd *cobra.Command, path *string) {
	cmd.Flags().StringVar(path, "config", defaultAgentConfig, "the agent's config `file`")
	must(cmd.MarkFlagFilename("config", "yaml", "yml"))
}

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
