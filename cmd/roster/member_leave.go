package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	v1 "roster/proto/roster/v1"
)

func newMemberLeave(sh *shell) *cobra.Command {
	var write writeFlags
	cmd := &cobra.Command{
		Use:   "leave [MEMBER]",
		Short: "Remove a running member from the cluster",
		Long: `Remove a running member from the cluster. If it is the leader, another member becomes the
leader first. The member's process then ends. Without MEMBER, the command removes the member
that it connects to. If --member or the context has several members, you must
give MEMBER. The command fails if the
other members would not have a quorum.`,
		Example:           "  roster member leave --member 127.0.0.1:7401",
		Args:              arguments(0, 1),
		ValidArgsFunction: sh.complete(memberNames),
	}
	write.addYesTo(cmd)
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		var named string
		switch {
		case len(args) == 1:
			named = args[0]
		case len(sh.connect.Members) > 1:
			return errors.New("which member leaves is missing: --member names more than one\n  fix: name it, or give --member once")
		default:
			answer, err := sh.status(ctx, link, true)
			if err != nil {
				return err
			}
			named = answer.GetAnsweredBy()
		}
		member, err := sh.member(ctx, link, named)
		if err != nil {
			return err
		}
		if err := write.confirm(ctx, sh, fmt.Sprintf("Remove member %s permanently?", memberLabel(member)), "fix: add --yes to remove it without a question"); err != nil {
			return err
		}
		cluster := v1.NewClusterServiceClient(link)
		if member.GetLeader() {
			if _, err := call(ctx, sh, cluster.TransferLeadership, &v1.TransferLeadershipRequest{}); err != nil {
				return fmt.Errorf("hand leadership over: %w", err)
			}
		}
		response, err := call(ctx, sh, cluster.RemoveMember, &v1.RemoveMemberRequest{RequestId: write.id(link), Id: member.GetId()})
		return write.printResult(sh, err, response, "Member %s is removed. When its process has ended, move its data folder away.", memberLabel(member))
	})
}
