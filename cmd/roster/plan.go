package main

import (
	"context"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/view"
	v1 "roster/proto/roster/v1"
)

func newPlan(sh *shell) *cobra.Command {
	return group("plan", "Approve or reject what Roster wants to do",
		`If policy.repair or policy.rebalance is "approve" in the topology, Roster proposes a plan
and waits for your approval. If it is "off", Roster only shows the plan.

Changes that you make yourself need no approval: topology apply and rollback, node drain and
undrain.`,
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
