package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/client"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/fsm/whatif"
	"roster/internal/consent"
	v1 "roster/proto/roster/v1"
)

// topologyChange has the common steps of apply and rollback: plan, show, ask,
// change, wait.
type topologyChange struct {
	writeFlags
	sh      *shell
	basis   string
	allowed consent.Given
	wide    bool
	// Only apply has --detailed-exitcode, and notes whether the topology changed.
	detailed, changed bool
	expected          optionalNumber

	// plan is the request for the plan to show.
	plan *v1.PlanTopologyRequest
	// apply makes the change and returns the new current revision.
	apply func(ctx context.Context, basis string) (uint64, error)
}

func (c *topologyChange) addTo(cmd *cobra.Command) {
	c.addYesTo(cmd)
	cmd.Flags().StringVar(&c.basis, "plan", "", "apply without a question, but only if the plan still has this `id`; \"roster topology plan\" prints the id in the line \"Basis\"")
	addConsentFlags(cmd, &c.allowed)
	addWideFlag(cmd, &c.wide)
	c.addWaitTo(cmd)
	c.expected.addTo(cmd, "expected-revision", "fail if the current topology does not have this `revision`; 0: fail if there is a topology")
	exclude(cmd, "yes", "plan")
}

// run shows the plan, asks if necessary, makes the change, and waits for it if
// --wait is given.
func (c *topologyChange) run(ctx context.Context, link *connect.Link) error {
	revision, err := c.change(ctx, link)
	if err == nil && c.wait {
		err = c.sh.follow(ctx, link, revision)
	}
	isFirst := c.changed && revision == 1
	if err == nil && isFirst && c.sh.format == view.AsTable {
		printActivateStep(ctx, c.sh, link)
	}
	return exitIfChanged(err, c.detailed && c.changed)
}

func (c *topologyChange) change(ctx context.Context, link *connect.Link) (uint64, error) {
	if c.basis != "" {
		revision, err := c.apply(ctx, c.basis)
		return revision, c.outcome(err)
	}
	for {
		planned, err := call(ctx, c.sh, v1.NewTopologyServiceClient(link).PlanTopology, c.plan)
		if err != nil {
			return 0, err
		}
		waits := foldAwaitedActivation(planned)
		planned.GetPlan().Needs = c.allowed.Missing(planned.GetPlan())
		if err := c.sh.printPreview(func(look view.Look) string { return view.Plan(look, planned, c.wide) + waits }); err != nil {
			return 0, err
		}
		if c.yes {
			revision, err := c.apply(ctx, "")
			return revision, c.outcome(err)
		}
		// The user is not asked in vain.
		if err := refusePlan("nothing was changed: ", planned.GetPlan(), c.allowed); err != nil {
			return 0, err
		}
		same := len(c.plan.GetSource()) > 0 && len(planned.GetChanges()) == 0 && isEmpty(planned.GetPlan())
		if !same {
			if err := c.confirm(ctx, c.sh, "Apply this?", noTerminal(planned.GetPlan().GetBasis())); err != nil {
				return 0, err
			}
		}
		// The basis belongs to the request. A repeated request must have the
		// same one.
		c.again = " --plan " + planned.GetPlan().GetBasis()
		revision, err := c.apply(ctx, planned.GetPlan().GetBasis())
		if status.Code(err) != codes.Aborted || client.Reason(err) == "STALE_REVISION" {
			return revision, c.outcome(err)
		}
		// The cluster changed while the user read the plan. A new plan needs a
		// new request id.
		c.sh.printProse("%s\nThis is the plan now:\n", exit.Sentence(err))
		c.requestID = ""
	}
}

// foldAwaitedActivation takes shortages out of a plan if an activation ends them, and returns a line for
// each of their pools. Members ask for consent to every other shortage of a new topology that has nodes.
func foldAwaitedActivation(planned *v1.PlanTopologyResponse) (lines string) {
	plan := planned.GetPlan()
	hasNodes := slices.ContainsFunc(plan.GetConflicts(), func(c *v1.Conflict) bool {
		return slices.ContainsFunc(c.GetRules(), func(r *v1.Rule) bool { return strings.HasPrefix(r.GetPath(), "nodes.") })
	})
	if !hasNodes || len(planned.GetChanges()) == 0 || slices.Contains(plan.GetNeeds(), whatif.NeedAllowShortage) {
		return ""
	}
	for _, s := range plan.GetShortages() {
		if s.GetPool() != "" {
			lines += fmt.Sprintf("Pool %s is filled when you activate its nodes. Until then, status is DEGRADED.\n", s.GetPool())
		}
	}
	if lines != "" {
		plan.Shortages, plan.Conflicts = nil, nil
	}
	return lines
}

// noTerminal returns a fix for the case that no question can be asked.
func noTerminal(basis string) string {
	return fmt.Sprintf("fix: add --yes to apply the topology without a question, or --plan %s to apply exactly this plan or nothing", basis)
}
