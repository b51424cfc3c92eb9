package main

import (
	"time"

	"github.com/spf13/cobra"

	"roster/internal/quotapolicy"
)

func newAgentQuotaPolicy(sh *shell) *cobra.Command {
	var lmtp quotapolicy.LMTP
	cmd := &cobra.Command{
		Use:   "quota-policy",
		Short: "Tell Postfix whether a mailbox is full, on whichever node it is",
		Long: `Tell Postfix whether a mailbox is full, on whichever node it is. Postfix starts this command.

It replaces Dovecot's quota-status, which cannot answer for the users of other nodes. It asks
the local Dovecot by LMTP, and needs neither an agent nor a member. Without an answer, Postfix
logs a warning and accepts the mail.

Set lmtp_rcpt_check_quota = yes in Dovecot on all nodes. Add this to Postfix's master.cf:

    roster-quota unix - n n - 0 spawn user=nobody argv=/usr/bin/roster agent quota-policy

In main.cf, set roster-quota_time_limit = 3600, and change the check_policy_service of
quota-status to unix:private/roster-quota. Then remove Dovecot's service quota-status.`,
		Example: `  printf 'protocol_state=RCPT\nrecipient=ann@example.org\n\n' | roster agent quota-policy`,
	}
	cmd.Flags().StringVar(&lmtp.Socket, "socket", "/run/dovecot/lmtp", "the `path` of Dovecot's LMTP socket")
	// The default is short, so that a lost node does not stall the checks of the other nodes' Postfix.
	cmd.Flags().DurationVar(&lmtp.Within, "within", 2*time.Second, "how long to wait for Dovecot's answer")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return quotapolicy.Serve(cmd.Context(), sh.in, sh.out, lmtp)
	}
	return cmd
}
