package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"roster/agent"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/proto/english"
	filev1 "roster/proto/roster/file/v1"
)

func newAgentCheck(sh *shell) *cobra.Command {
	var path string
	cmd := &cobra.Command{
		Use:   "check [--config FILE]",
		Short: "Check the agent's config and the daemons of this host",
		Long: `Check the agent's config and the mail daemons of this host. Run it after you edit the config of
the agent or of a daemon. The command changes no daemon.

For each daemon, the command shows:

- the agent's settings for the daemon, with all default values
- the number of sessions and of queued messages
- whether each of the daemon's addresses answers
- whether the daemon's health check passes

The exit code is 1 if something is wrong, or if the agent cannot read one of these values. A
daemon that does not run is not an error.

The agent connects to each daemon regularly to test it. The command warns if a daemon could ban
this host for that. It does not check programs such as fail2ban, so add the addresses of all
nodes to their exceptions.

If a daemon has refused the agent's login, the agent waits before it logs in again. To end that
wait, repair the login and run this command as root.

If the config has "fence_test", the command also runs that test for each other node of the
store. See docs/mail-servers/dovecot/shared-files.md.`,
		Example: "  roster agent check --config /etc/roster/agent.yaml",
	}
	addAgentConfigFlag(cmd, &path)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return checkAgent(cmd.Context(), sh, path, agent.Inspect) }
	return cmd
}

// checkAgent prints what inspect finds with the config at path. It returns an error if that has a fault.
func checkAgent(ctx context.Context, sh *shell, path string, inspect func(context.Context, agent.Config) (*filev1.AgentCheck, error)) error {
	config, err := agent.LoadConfig(path)
	if err != nil {
		return err
	}
	found, err := inspect(ctx, config)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if err := sh.printPlain(found, func(look view.Look) string { return view.AgentCheck(look, found, config.Mode()) }); err != nil {
		return err
	}
	if err := config.Tolerated(); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if faults := countFaults(found); faults > 0 {
		return exit.With(exit.Failed, fmt.Errorf("%s found", english.Count(faults, "fault")))
	}
	return nil
}

func countFaults(found *filev1.AgentCheck) (faults int) {
	for _, d := range found.GetDaemons() {
		faults += len(d.GetFaults())
	}
	return faults
}
