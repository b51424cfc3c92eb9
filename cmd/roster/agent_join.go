package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"roster/agent"
	"roster/client/identity"
)

func newAgentJoin(sh *shell) *cobra.Command {
	var path string
	cmd := &cobra.Command{
		Use:   "join TOKEN",
		Short: "Get a certificate for the agent of this host",
		Long: `Get a certificate for the agent of this host. To create the token, run
"roster token create agent". If TOKEN is "-", the command reads it from standard input, so
that other users of the host cannot see it.

The command stores the certificate and the members' addresses in the agent's data folder. So
the config file needs neither "tls" nor "members". The agent renews the certificate.

If there is no config file, the command writes one. With this file, the node has the name of
the host, and the agent only reports: it does not start or stop anything.

If the agent's certificate expired because it could not reach a member, run this command
again with a new token. The node's services continue to run.`,
		Example: "  roster agent join roster-agent-… --config /etc/roster/agent.yaml",
		Args:    arguments(1, 1),
	}
	addAgentConfigFlag(cmd, &path)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		token, err := sh.parseToken(args[0], identity.Agent)
		if err != nil {
			return err
		}
		written, err := agent.WriteFirstConfig(path)
		if err != nil {
			return err
		}
		if written {
			sh.printLine("%s was written.", path)
		}
		place, err := agent.ReadPlace(path)
		if err != nil {
			return err
		}
		joined, err := joinWith(cmd.Context(), sh, token, place.Node)
		if err != nil {
			return fmt.Errorf("join: %w", err)
		}
		if err := place.Store(joined); err != nil {
			return fmt.Errorf("join: %w", err)
		}
		sh.printLine("Node %s has a certificate of cluster %s.", place.Node, joined.GetCluster())
		sh.printLine("Start its agent:  roster agent --config %s", path)
		return nil
	}
	return cmd
}
