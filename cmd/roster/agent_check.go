package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"roster/agent"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/proto/english"
)

func newAgentCheck(sh *shell) *cobra.Command {
	var path string
	cmd := &cobra.Command{
		Use:   "check [--config FILE]",
		Short: "Check the agent's config and the daemons of this host",
		Long: `Check the agent's config and the daemons of this host. The command changes no daemon.

For each daemon, it shows the agent's config with all default values, the number of sessions
and queued messages, whether each endpoint answers, and whether the daemon's check passes.
If the agent cannot read one of these, that is a fault. The command warns if the daemon could
ban this host's own address because of the agent's probes.

With "fence_test" in the config, it runs that test for each other node of the store.

After a refused login, the agent waits before it logs in again. If the check passes and the
command runs as root, that wait ends.

The command does not check other programs that ban addresses, such as fail2ban. Add the
addresses of all nodes to the exceptions of these programs.

The exit code is 1 if something is wrong. A daemon that does not run is not an error.`,
		Example: "  roster agent check --config /etc/roster/agent.yaml",
	}
	addAgentConfigFlag(cmd, &path)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		config, err := agent.LoadConfig(path)
		if err != nil {
			return err
		}
		found, err := agent.Inspect(cmd.Context(), config)
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		if err := sh.printPlain(found, func(look view.Look) string { return view.AgentCheck(look, found, config.Mode()) }); err != nil {
			return err
		}
		if err := config.Tolerated(); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		faults := 0
		for _, d := range found.GetDaemons() {
			faults += len(d.GetFaults())
		}
		if faults > 0 {
			return exit.With(exit.Failed, fmt.Errorf("%s found", english.Count(faults, "fault")))
		}
		return nil
	}
	return cmd
}
