package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"roster/client"
	"roster/client/identity"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	v1 "roster/proto/roster/v1"
)

func newMember(sh *shell) *cobra.Command {
	return group("member", "Show and change the members",
		`A member is one of Roster's own servers. To add a member, run "roster join" on its host.`,
		newMemberList(sh), newMemberRemove(sh), newMemberLeave(sh), newMemberTransfer(sh), newMemberSnapshot(sh),
		newMemberRestore(sh), newMemberRecover(sh))
}

func newMemberList(sh *shell) *cobra.Command {
	request := &v1.ListMembersRequest{}
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the members",
	}
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := list(ctx, sh, v1.NewClusterServiceClient(link).ListMembers, request)
		return show(sh, response, err, view.Members, response.GetMembers())
	})
}

// member returns the member with this id or name.
func (sh *shell) member(ctx context.Context, link *connect.Link, named string) (*v1.Member, error) {
	response, err := list(ctx, sh, v1.NewClusterServiceClient(link).ListMembers, &v1.ListMembersRequest{})
	if err != nil {
		return nil, err
	}
	var found []*v1.Member
	for _, member := range response.GetMembers() {
		if member.GetId() == named {
			return member, nil
		}
		if member.GetName() == named {
			found = append(found, member)
		}
	}
	switch len(found) {
	case 1:
		return found[0], nil
	case 0:
		return nil, exit.NotFoundf("there is no member %q\n  `roster member list` lists them", named)
	default:
		return nil, fmt.Errorf("%d members are named %q: name one by its id\n  `roster member list` lists them", len(found), named)
	}
}

func memberLabel(member *v1.Member) string {
	if member.GetName() == "" {
		return member.GetId()
	}
	return member.GetName() + " (" + member.GetId() + ")"
}

func newMemberRemove(sh *shell) *cobra.Command {
	var write writeFlags
	cmd := &cobra.Command{
		Use:   "remove MEMBER",
		Short: "Remove a member from the cluster",
		Long: `Remove a member from the cluster, by its name or id. The member may be down. The command
fails if the other members would not have a quorum.

To use the host for a member again, move the data folder away and run "roster join".`,
		Args:              arguments(1, 1),
		ValidArgsFunction: sh.complete(memberNames),
	}
	write.addYesTo(cmd)
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		member, err := sh.member(ctx, link, args[0])
		if err != nil {
			return err
		}
		if err := write.confirm(ctx, sh, fmt.Sprintf("Remove member %s permanently?", memberLabel(member)), "fix: add --yes to remove it without a question"); err != nil {
			return err
		}
		response, err := removeMember(ctx, sh, link, write.id(link), member)
		return write.printResult(sh, err, response, "Member %s is removed. Stop it, and move its data folder away.", memberLabel(member))
	})
}

// removeMember removes a member. Root on that member's host loses its rights in the same moment, and may
// then get a refusal instead of the answer.
func removeMember(ctx context.Context, sh *shell, link *connect.Link, requestID string, member *v1.Member) (*v1.RemoveMemberResponse, error) {
	response, err := call(ctx, sh, v1.NewClusterServiceClient(link).RemoveMember, &v1.RemoveMemberRequest{RequestId: requestID, Id: member.GetId()})
	caller, _ := sh.connect.Files.Identity() // there may be no certificate
	if client.Reason(err) == "REVOKED" && caller == identity.RootOf(caller.Cluster, member.GetName()) {
		return &v1.RemoveMemberResponse{}, nil
	}
	return response, err
}

func newMemberTransfer(sh *shell) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "transfer [MEMBER]",
		Short: "Make another member the leader",
		Long: `Make another member the leader. Without MEMBER, the member with the newest data becomes the
leader.`,
		Args:              arguments(0, 1),
		ValidArgsFunction: sh.complete(memberNames),
	}
	return sh.linkCommand(cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		request, to := &v1.TransferLeadershipRequest{}, "another member"
		if len(args) == 1 {
			member, err := sh.member(ctx, link, args[0])
			if err != nil {
				return err
			}
			request.Id, to = member.GetId(), memberLabel(member)
		}
		response, err := call(ctx, sh, v1.NewClusterServiceClient(link).TransferLeadership, request)
		if err != nil {
			return fmt.Errorf("transfer to %s: %w", to, err)
		}
		leads := response.GetLeader()
		if member, err := sh.member(ctx, link, leads); err == nil {
			leads = memberLabel(member)
		}
		return sh.printResult(response, "Member %s leads.", leads)
	})
}

func newMemberLeave(sh *shell) *cobra.Command {
	var write writeFlags
	cmd := &cobra.Command{
		Use:   "leave [MEMBER]",
		Short: "Remove a running member from the cluster",
		Long: `Remove a running member from the cluster, and end its process. If the member is the leader,
another member becomes the leader first. The command fails if the other members would not have
a quorum.

You can leave out MEMBER if the command knows the address of only one member, for example from
--member. It then removes that member.

To remove a member that is down, use "roster member remove".`,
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
			return exit.Usagef("which member leaves is missing: --member names more than one\n  fix: name it, or give --member once")
		default:
			one, err := link.On(sh.connect.Members[0]) // the link may know further members
			if err != nil {
				return err
			}
			answer, err := call(ctx, sh, v1.NewClusterServiceClient(one).GetStatus, &v1.GetStatusRequest{Stale: true})
			if err != nil {
				return fmt.Errorf("ask the member at %s: %w", sh.connect.Members[0], err)
			}
			named = answer.GetStatus().GetAnsweredBy()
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
		response, err := removeMember(ctx, sh, link, write.id(link), member)
		return write.printResult(sh, err, response, "Member %s is removed. When its process has ended, move its data folder away.", memberLabel(member))
	})
}
