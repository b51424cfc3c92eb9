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
		Long: `Tell Postfix whether a recipient's mailbox is full. Postfix starts this command; you do not.

You need it if a pool has the key "users", and Postfix asks Dovecot's quota-status. In such a
pool, only one node opens each user's mailbox, and only that node knows the quota. This command
passes Postfix's question to that node.

To set it up, do this on each node:

1. Let the other nodes reach port 7436. If you have changed the port of peer_address in the
   agent's config, use that port plus 6.
2. Add this line at the end of Dovecot's config, and reload Dovecot:

    !include /var/lib/roster/agent/dovecot-quota.conf

3. Add this line to Postfix's master.cf:

    roster-quota unix - n n - 0 spawn user=nobody argv=/usr/bin/roster agent quota-policy

4. In main.cf, set roster-quota_time_limit = 3600.
5. In the check_policy_service that asks quota-status, change the address to
   unix:private/roster-quota. Then reload Postfix.`,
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
