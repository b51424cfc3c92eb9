package view

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/fsm/rollout"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func planState(state v1.PlanState) string {
	if state == v1.PlanState_PLAN_STATE_OFF {
		return "policy is off"
	}
	return word.Of(state)
}

// purpose returns what a plan is for.
func purpose(p *v1.ProposedPlan) string {
	if p.GetSessions() != nil {
		return "sessions of " + p.GetSessions().GetService()
	}
	return word.Of(p.GetCause())
}

// ProposedPlans returns a table with one proposed or decided plan per line.
func ProposedPlans(look Look, plans []*v1.ProposedPlan) string {
	t := look.table("PLAN", "FOR", "STATE", ">STARTS", ">STOPS", ">MOVES", "DECIDED BY")
	for _, p := range plans {
		summary := p.GetPlan().GetSummary()
		decided := word.None
		if p.GetActor() != "" {
			decided = strings.TrimSuffix(word.Who(p.GetActor())+": "+reasons.Text(p.GetReason()), ": ")
		}
		t.Row(p.GetId(), purpose(p), table.Paint(look.StateStyle(p.GetState()), planState(p.GetState())),
			fmt.Sprint(summary.GetStarts()), summary.GetStops(), len(rollout.PlanMoves(p.GetPlan())), decided)
	}
	return orNone(t, "No plan waits for your approval.")
}

// ProposedPlan returns the waves of a plan, and whether it was approved.
func ProposedPlan(look Look, p *v1.ProposedPlan) string {
	var out strings.Builder
	fmt.Fprintf(&out, "%s  %s, %s\n", look.Paint.Bold("Plan "+p.GetId()), purpose(p), look.StateStyle(p.GetState())(planState(p.GetState())))
	if p.GetActor() != "" {
		fmt.Fprintf(&out, "Decided %s by %s\n", word.Time(p.GetDecideTime()), word.By(p.GetActor(), reasons.Text(p.GetReason())))
	}
	out.WriteByte('\n')
	plan := proto.CloneOf(p.GetPlan())
	if plan != nil {
		plan.Basis = "" // a proposed plan is approved by its id
	}
	if p.GetSessions() != nil {
		look.forText().sentences(&out, "", reasons.Texts(plan.GetNotices()))
		section(&out, shares(look, p.GetSessions()))
		out.WriteByte('\n')
	} else {
		out.WriteString(Plan(look, &v1.PlanTopologyResponse{Plan: plan}, false))
	}
	switch p.GetState() {
	case v1.PlanState_PLAN_STATE_PENDING:
		fmt.Fprintf(&out, "It waits for you: `roster plan approve %[1]s` or `roster plan reject %[1]s`.\n", p.GetId())
	case v1.PlanState_PLAN_STATE_OFF:
		fmt.Fprintf(&out, "Nobody carries it out: policy.%s is off.\n", word.Of(p.GetCause()))
	}
	return out.String()
}
