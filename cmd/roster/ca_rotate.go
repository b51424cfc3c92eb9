package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"roster/client"
	"roster/cmd/internal/connect"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

func newCARotate(sh *shell) *cobra.Command {
	var write writeFlags
	var skip bool
	cmd := &cobra.Command{
		Use:   "rotate",
		Short: "Replace the certificate authority",
		Long: `Replace the cluster's certificate authority. All services continue to run. Roster does these
steps, and "roster ca status" shows the current one:

1. All members and agents begin to trust the new authority, in addition to the old one.
2. Members and agents get certificates from the new authority. Each user gets one with their
   next command.
3. When the last old certificate has expired, members and agents stop trusting the old
   authority.

Roster begins step 2 or 3 only when all members and nodes have finished the step before it. To
start the next step at once, run the command again with --skip-waiting. Do that if a node will
never come back, or if somebody has stolen the key of the old authority.

Before --skip-waiting starts step 3, the command renews your own certificate. It also lists the
members, agents and users that have no new certificate. These members and agents must join
again. For these users, run "roster user create".`,
		Example: `  roster ca rotate
  roster ca status`,
	}
	cmd.Flags().BoolVar(&skip, "skip-waiting", false, "start the next step of the replacement immediately")
	write.addYesTo(cmd)
	return sh.linkCommand(cmd, func(ctx context.Context, link *connect.Link, _ []string) error {
		if skip {
			return sh.skipWaiting(ctx, link, &write)
		}
		response, err := call(ctx, sh, v1.NewAuthorityServiceClient(link).RotateAuthority, &v1.RotateAuthorityRequest{})
		return write.printResult(sh, err, response, beingReplaced)
	})
}

const beingReplaced = "The certificate authority is being replaced. `roster ca status` shows the progress."

// skipWaiting starts the next step of a replacement.
func (sh *shell) skipWaiting(ctx context.Context, link *connect.Link, write *writeFlags) error {
	authorities := v1.NewAuthorityServiceClient(link)
	now, err := call(ctx, sh, authorities.GetAuthority, &v1.GetAuthorityRequest{})
	if err != nil {
		return err
	}
	last := lastStepIsNext(now)
	if last {
		limited, cancel := sh.connect.Call(ctx)
		defer cancel()
		if _, err := link.FollowAuthority(limited, now); err != nil {
			return fmt.Errorf("renew your certificate: %w\n  nothing was changed, because the last step would lock you out", err)
		}
		// Only a new connection shows the new certificate.
		if link, err = sh.connect.Open(); err != nil {
			return err
		}
		defer link.Close()
		authorities = v1.NewAuthorityServiceClient(link)
		if now, err = call(ctx, sh, authorities.GetAuthority, &v1.GetAuthorityRequest{}); err != nil {
			return err
		}
	}
	if len(now.GetAuthorities()) > 1 { // otherwise the member says that there is no next step
		question := "Let the new authority issue certificates now?"
		if last {
			question = "End the trust in the old authority now?"
		}
		sh.printLeftBehind(now, last)
		if err := write.confirm(ctx, sh, question, "fix: add --yes to continue without a question"); err != nil {
			return err
		}
	}
	response, err := call(ctx, sh, authorities.RotateAuthority, &v1.RotateAuthorityRequest{SkipWaiting: true})
	if !last && client.Reason(err) == "REPLACING" {
		// The leader may have done the confirmed step meanwhile. The member then refuses the
		// last one, because this connection has a certificate of the old authority.
		if now, failed := call(ctx, sh, authorities.GetAuthority, &v1.GetAuthorityRequest{}); failed == nil && lastStepIsNext(now) {
			response, err = &v1.RotateAuthorityResponse{}, nil
		}
	}
	if last {
		return write.printResult(sh, err, response, "The certificate authority is replaced.")
	}
	return write.printResult(sh, err, response, beingReplaced)
}

func lastStepIsNext(a *v1.GetAuthorityResponse) bool {
	return len(a.GetAuthorities()) > 1 && a.GetAuthorities()[1].GetIssues()
}

// printLeftBehind names those who are not ready for the next step.
func (sh *shell) printLeftBehind(now *v1.GetAuthorityResponse, last bool) {
	say := func(names []string, noun, consequence string) {
		if len(names) > 0 {
			sh.printProse("%s without a new certificate: %s. %s", english.Count(len(names), noun), strings.Join(names, ", "), consequence)
		}
	}
	consequence := "Each must renew it before the last step, or join again."
	if last {
		consequence = "Each must join again."
		say(now.GetWaitingUsers(), "user", "Each loses access, and needs `roster user create`. To avoid that, let them run any command first.")
	}
	say(now.GetWaitingMembers(), "member", consequence)
	say(now.GetWaitingNodes(), "node", consequence)
}
