package main

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/internal/consent"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// addConsentFlags adds the flags that accept the consequences of a topology.
func addConsentFlags(cmd *cobra.Command, given *consent.Given) {
	cmd.Flags().BoolVar(&given.Stop, "allow-stop", false, "allow a change that uses over 20 % fewer nodes")
	cmd.Flags().StringSliceVar(&given.End, "allow-end", nil, "allow a change after which no node serves these services, stores, local mailboxes or DNS names; the plan lists the `names`")
	cmd.Flags().BoolVar(&given.Shortage, "allow-shortage", false, "allow a topology that needs more nodes than there are")
	cmd.Flags().BoolVar(&given.BelowFloor, "allow-below-floor", false, "allow services to fall below their floors for a short time, if the plan says that this is necessary")
}

// makesRevision reports whether applying a planned topology would store a new revision.
func makesRevision(planned *v1.PlanTopologyResponse) bool {
	return len(planned.GetChanges()) > 0 || planned.GetTextChanged()
}

// checkPlan returns the refusal that applying a planned topology would get, or nil.
func checkPlan(planned *v1.PlanTopologyResponse, given consent.Given) error {
	const begin = "apply would refuse this topology: "
	if why := planned.GetUpgradeNeeded(); why != nil {
		return exit.Because(codes.FailedPrecondition, why, errors.New(begin+reasons.Text(why)))
	}
	if !makesRevision(planned) {
		return nil // members accept the topology in force without a plan
	}
	return refusePlan(begin, planned.GetPlan(), given)
}

// refusePlan returns an error if members would refuse a plan. Its text starts with begin.
func refusePlan(begin string, plan *v1.Plan, given consent.Given) error {
	why := given.Refusal(plan)
	if why == nil {
		return nil
	}
	var text string
	switch why.GetCode() {
	case consent.Impossible:
		text = reasons.Text(consent.Floorless(plan))
	case consent.Survives:
		text = "it would not keep what it promises: " + strings.Join(reasons.Texts(plan.GetUnkept()), "\n  ")
	default:
		text = needsSentence(plan, given.Missing(plan))
	}
	return exit.Because(codes.FailedPrecondition, why, errors.New(begin+text))
}

// needsSentence says why a plan needs some consents, and which flags give them.
func needsSentence(plan *v1.Plan, needs []string) string {
	var flags, why []string
	for _, need := range needs {
		flags, why = append(flags, view.NeedFlag(plan.GetEnds(), need)), append(why, view.NeedWhy(plan, need))
	}
	return strings.Join(why, "; ") + "\n  fix: to accept this, run it again with " + strings.Join(flags, " ")
}
