package main

import (
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"roster/agent"
	"roster/internal/users/quotapolicy"
	"roster/internal/users/usergroup"
)

// quotaWithin is as long as a login waits for a move. Postfix waits 100 s by default.
const quotaWithin = 30 * time.Second

func newAgentQuotaPolicy(sh *shell) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "quota-policy",
		Short: "Pass Postfix's quota check to the user's node",
		Long: `Pass Postfix's quota check to the user's node. Postfix starts this command.

In a pool with users, Dovecot's quota-status answers only for the users of its own node. This
command asks the user's node, at the port of peer_address plus 6 (7436). Open that port between
the nodes. On all nodes, add this line at the end of Dovecot's config, and reload Dovecot:

    !include /var/lib/roster/agent/dovecot-quota.conf

Then add this to Postfix's master.cf:

    roster-quota unix - n n - 0 spawn user=nobody argv=/usr/bin/roster agent quota-policy

In main.cf, set roster-quota_time_limit = 3600, and change the check_policy_service of
quota-status to unix:private/roster-quota.`,
		Example: `  printf 'protocol_state=RCPT\nrecipient=ann@example.org\n\n' | roster agent quota-policy`,
	}
	data := cmd.Flags().String("data", agent.DefaultDir, "the agent's data `folder`")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		dir, err := filepath.Abs(*data)
		if err != nil {
			return err
		}
		service := quotapolicy.Service{Dir: usergroup.RunDir(dir), Within: quotaWithin}
		return service.Serve(cmd.Context(), sh.in, sh.out)
	}
	return cmd
}
