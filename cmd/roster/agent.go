package main

import (
	"fmt"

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
	cmd.AddCommand(newAgentCheck(sh), newAgentJoin(sh), newAgentDiscover(sh), newAgentEnable(sh))
	addAgentConfigFlag(cmd, &path)
	logging.addTo(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		logger, err := logging.logger(sh.err)
		if err != nil {
			return err
		}
		return runWithReload(cmd.Context(), logger, func() (*agent.Agent, error) {
			config, err := agent.LoadConfig(path)
			if err != nil {
				return nil, err
			}
			config.Version, config.Logger = buildVersion(), logger
			a, err := agent.New(config)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", path, err)
			}
			return a, nil
		})
	}
	return cmd
}

func addAgentConfigFlag(cmd *cobra.Command, path *string) {
	cmd.Flags().StringVar(path, "config", "/etc/roster/agent.yaml", "the agent's config `file`")
	must(cmd.MarkFlagFilename("config", "yaml", "yml"))
}
