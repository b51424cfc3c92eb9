package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client/identity"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/view"
	"roster/cmd/internal/word"
	"roster/proto/english"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func newToken(sh *shell) *cobra.Command {
	return group("token", "Create and revoke join tokens",
		`With a join token, a new member or agent gets a certificate from the cluster's own
certificate authority. By default, a token can be used once, within one hour.

Keep a token secret until it is used. A token for members gives full control of the cluster.`, newTokenCreate(sh), newTokenList(sh), newTokenRevoke(sh))
}

func newTokenCreate(sh *shell) *cobra.Command {
	var lasts time.Duration
	request := &v1.CreateTokenRequest{}
	cmd := &cobra.Command{
		Use:   "create agent|member|viewer",
		Short: "Create a join token",
		Long: `Create a join token and print it. You cannot print it again later, because the cluster
stores only its hash. On the new host, run "roster agent join" or "roster join" with this
token. A viewer's token is for "roster endpoint enable" on a balancer's host.`,
		Example: `  roster token create agent --uses 20 --expires 24h
  roster token create member`,
		Args:      arguments(1, 1),
		ValidArgs: []string{string(identity.Agent), string(identity.Member), string(identity.Viewer)},
	}
	cmd.Flags().Uint32Var(&request.Uses, "uses", 1, "`number` of times that the token can be used")
	cmd.Flags().DurationVar(&lasts, "expires", time.Hour, "how long the token can be used: a `duration` such as 24h")
	return sh.linkCommand(cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		role := identity.Role(args[0])
		switch role {
		case identity.Agent:
			request.Kind = v1.TokenKind_TOKEN_KIND_AGENT
		case identity.Member:
			request.Kind = v1.TokenKind_TOKEN_KIND_MEMBER
		case identity.Viewer:
			request.Kind = v1.TokenKind_TOKEN_KIND_VIEWER
		default:
			return fmt.Errorf("a token is for an agent, a member or a viewer, not for %q", args[0])
		}
		if lasts <= 0 {
			return errors.New("--expires must be a duration such as 24h")
		}
		secret, hash := identity.NewSecret()
		request.RequestId, request.Lifetime, request.SecretHash = link.RequestID(), durationpb.New(lasts), hash
		response, err := call(ctx, sh, v1.NewAuthorityServiceClient(link).CreateToken, request)
		if err != nil {
			return err
		}
		token := identity.Token{
			Role: role, Cluster: response.GetCluster(), Members: response.GetMembers(), Fingerprints: response.GetFingerprints(), Secret: secret,
		}
		created := response.GetToken()
		if err := sh.printResult(&filev1.CreatedToken{
			Token: token.String(), Id: created.GetId(), Kind: created.GetKind(), Uses: created.GetUses(), ExpireTime: created.GetExpireTime(),
		}, "%s", token); err != nil {
			return err
		}
		fmt.Fprintf(sh.err, "It can be used %s until %s. On the new host, run:\n  %s TOKEN\n",
			english.Count(created.GetUses(), "time"), word.Time(created.GetExpireTime()),
			map[identity.Role]string{identity.Agent: "roster agent join", identity.Member: "roster join", identity.Viewer: "roster endpoint enable haproxy"}[role])
		return nil
	})
}

func newTokenList(sh *shell) *cobra.Command {
	request := &v1.ListTokensRequest{}
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the join tokens that can still be used",
	}
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := list(ctx, sh, v1.NewAuthorityServiceClient(link).ListTokens, request)
		return show(sh, response, err, view.Tokens, response.GetTokens())
	})
}

func newTokenRevoke(sh *shell) *cobra.Command {
	var write writeFlags
	cmd := &cobra.Command{
		Use:     "revoke ID",
		Short:   "Revoke a join token",
		Long:    "Revoke a join token. Members and agents that joined with it stay in the cluster. \"roster\ntoken list\" shows the ids.",
		Example: "  roster token revoke 5f0c2a91b7e4",
		Args:    arguments(1, 1),
	}
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		response, err := call(ctx, sh, v1.NewAuthorityServiceClient(link).RevokeToken, &v1.RevokeTokenRequest{RequestId: write.id(link), Id: args[0]})
		return write.printResult(sh, err, response, "Token %s was revoked.", args[0])
	})
}
