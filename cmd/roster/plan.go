package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	v1 "roster/proto/roster/v1"
)

func newPlan(sh *shell) *cobra.Command {
	return group("plan", "Approve or reject moves that Roster proposes",
		`Roster usually moves services by itself, for example when a node fails. The keys policy.repair
and policy.rebalance in the topology can change that:

    approve  Roster proposes the moves as a plan, and waits until you approve it
    off      Roster only shows the plan

Your own changes never need approval: topology apply, topology rollback, node drain and node
undrain. To see what a topology file would change, run "roster topology plan" instead.`,
		newPlanList(sh), newPlanShow(sh), newPlanApprove(sh), newPlanReject(sh))
}

func newPlanList(sh *shell) *cobra.Command {
	request := &v1.ListPlansRequest{}
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the proposed plans, and those that were approved or rejected last",
	}
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := list(ctx, sh, v1.NewPlanServiceClient(link).ListPlans, request)
		return show(sh, response, err, view.ProposedPlans, response.GetPlans())
	})
}

func newPlanShow(sh *shell) *cobra.Command {
	request := &v1.GetPlanRequest{}
	cmd := &cobra.Command{
		Use:               "show ID",
		Short:             "Show the moves of a proposed plan, with their reasons",
		Args:              arguments(1, 1),
		ValidArgsFunction: sh.complete(planIDs),
	}
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, args []string) error {
		request.Id = args[0]
		response, err := call(ctx, sh, v1.NewPlanServiceClient(link).GetPlan, request)
		return show(sh, response, planGone(err), view.ProposedPlan, response.GetPlan())
	})
}

// planGone adds a fix to the error of a plan that is no longer proposed.
func planGone(err error) error {
	const fix = "`roster plan list`"
	gone := status.Code(err) == codes.NotFound || status.Code(err) == codes.Aborted
	if text := exit.Sentence(err); gone && !strings.Contains(text, fix) {
		return exit.With(exit.Code(err), exit.Reworded(err, fmt.Errorf("%s\n  %s lists what is proposed now", text, fix), nil))
	}
	return err
}

func newPlanApprove(sh *shell) *cobra.Command {
	var write writeFlags
	cmd := &cobra.Command{
		Use:   "approve ID",
		Short: "Approve a proposed plan",
		Long: `Approve a proposed plan, so that Roster carries it out. The command shows the plan and asks
you to confirm it.

The command fails if the cluster has changed and the plan is no longer the same.
"roster plan list" then shows the new plan.`,
		Args:              arguments(1, 1),
		ValidArgsFunction: sh.complete(planIDs),
	}
	write.addReasonTo(cmd)
	write.addYesTo(cmd)
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		plans := v1.NewPlanServiceClient(link)
		shown, err := call(ctx, sh, plans.GetPlan, &v1.GetPlanRequest{Id: args[0]})
		if err != nil {
			return planGone(err)
		}
		if err := sh.printPreview(func(look view.Look) string { return view.ProposedPlan(look, shown.GetPlan()) }); err != nil {
			return err
		}
		if err := write.confirm(ctx, sh, "Carry this out?", "fix: add --yes to approve it without a question"); err != nil {
			return err
		}
		response, err := call(ctx, sh, plans.ApprovePlan, &v1.ApprovePlanRequest{RequestId: write.id(link), Id: args[0], Reason: write.reason})
		return planGone(write.printResult(sh, err, response, "Plan %s is approved: Roster carries it out.", args[0]))
	})
}

func newPlanReject(sh *shell) *cobra.Command {
	var write writeFlags
	cmd := &cobra.Command{
		Use:   "reject ID",
		Short: "Reject a proposed plan",
		Long: `Reject a proposed plan, so that Roster does not carry it out. If the cluster changes, Roster
can propose another plan.`,
		Args:              arguments(1, 1),
		ValidArgsFunction: sh.complete(planIDs),
	}
	write.addReasonTo(cmd)
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		response, err := call(ctx, sh, v1.NewPlanServiceClient(link).RejectPlan, &v1.RejectPlanRequest{
			RequestId: write.id(link), Id: args[0], Reason: write.reason,
		})
		return planGone(write.printResult(sh, err, response, "Plan %s is rejected: Roster does none of it.", args[0]))
	})
}
