package main

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client/identity"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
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
	var uses uint32
	cmd := &cobra.Command{
		Use:   "create agent|member|balancer|verifier|viewer|backup",
		Short: "Create a join token",
		Long: `Create a join token and print it. You cannot print it again later, because the cluster stores
only its hash. Give the token to one of these commands on the new host:

    agent     "roster agent join", on a mail host
    member    "roster join", on the host of a new member
    balancer  "roster endpoint enable"; the nodes then let that host name any client's address
    verifier  "roster verify enable"; Stalwart then does not ban that host
    viewer    either of the last two commands, for a host that the nodes must not trust
    backup    "roster member snapshot save --nightly", on a host without a member`,
		Example: `  roster token create agent --uses 20 --expires 24h
  roster token create member`,
		Args: arguments(1, 1),
		ValidArgs: []string{
			string(identity.Agent), string(identity.Member), string(identity.Balancer), string(identity.Verifier), string(identity.Viewer), string(identity.Backup),
		},
	}
	cmd.Flags().Uint32Var(&uses, "uses", 1, "`number` of times that the token can be used")
	cmd.Flags().DurationVar(&lasts, "expires", tokenLifetime, "how long the token can be used: a `duration` such as 24h")
	return sh.linkCommand(cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		role := identity.Role(args[0])
		if role.TokenKind() == v1.TokenKind_TOKEN_KIND_UNSPECIFIED {
			return exit.Usagef("a token is for an agent, a member, a balancer, a verifier, a viewer or a backup, not for %q", args[0])
		}
		if lasts <= 0 {
			return exit.Usagef("--expires must be a duration such as 24h")
		}
		created, err := createToken(ctx, sh, link, role, uses, lasts)
		if err != nil {
			return err
		}
		if err := sh.printResult(created, "%s", created.GetToken()); err != nil {
			return err
		}
		fmt.Fprintf(sh.err, "It can be used %s until %s. On the new host, run this, and paste the token:\n  %s\n",
			english.Count(created.GetUses(), "time"), word.Time(created.GetExpireTime()), tokenCommand(role))
		return nil
	})
}

// tokenLifetime is how long a token can be used by default.
const tokenLifetime = time.Hour

func createToken(ctx context.Context, sh *shell, link *connect.Link, role identity.Role, uses uint32, lasts time.Duration) (*filev1.CreatedToken, error) {
	secret, hash := identity.NewSecret()
	response, err := call(ctx, sh, v1.NewAuthorityServiceClient(link).CreateToken, &v1.CreateTokenRequest{
		RequestId: link.RequestID(), Kind: role.TokenKind(), Uses: uses, Lifetime: durationpb.New(lasts), SecretHash: hash,
	})
	if err != nil {
		return nil, err
	}
	token := identity.Token{
		Role: role, Cluster: response.GetCluster(), Members: response.GetMembers(), Fingerprints: response.GetFingerprints(), Secret: secret,
	}
	created := response.GetToken()
	return &filev1.CreatedToken{
		Token: token.String(), Id: created.GetId(), Kind: created.GetKind(), Uses: created.GetUses(), ExpireTime: created.GetExpireTime(),
	}, nil
}

// tokenCommand returns the command that uses a token on a host with Roster's package.
func tokenCommand(role identity.Role) string {
	switch role {
	case identity.Agent:
		return "roster agent join - --start"
	case identity.Member:
		return "roster join - --start"
	case identity.Verifier:
		return "roster verify enable - -- --user ADDRESS --via HOST"
	case identity.Backup:
		return "roster member snapshot save --nightly /var/backups/roster -"
	}
	return "roster endpoint enable haproxy -"
}

// withToken returns a line for a shell that gives a command its token. Other users cannot read a variable.
func withToken(token, command string) string { return tokenVariable + "=" + token + " " + command }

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
