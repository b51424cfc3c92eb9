package view

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"roster/cmd/internal/word"
	v1 "roster/proto/roster/v1"
)

// lastDeliveries writes, for each verifier, when mail last went through.
func lastDeliveries(out *strings.Builder, look Look, s *v1.Status) {
	label := "Mail last went through: "
	if noBalancerWorks(s.GetBalancers()) { // a verifier also dials the nodes, which clients do not
		label = "Mail last went through (tests that skip the balancers count): "
	}
	for _, v := range s.GetVerifiers() {
		when := "never"
		if at := v.GetDeliveryTime(); at != nil {
			ago := max(0, s.GetTime().AsTime().Sub(at.AsTime())).Round(time.Second)
			when = fmt.Sprintf("%s ago, in %.1f s", ago, v.GetDeliveryDuration().AsDuration().Seconds())
		}
		look.text(out, look.Paint.Dim(label), fmt.Sprintf("%s (verifier %s)", when, v.GetName()))
	}
}

// Verifiers returns the last round of each verifier.
func Verifiers(look Look, all []*v1.Verifier) string {
	if len(all) == 0 {
		return "No verifier reports. A new one appears after its first round.\n`roster verify enable --help` says how to start one.\n"
	}
	var out strings.Builder
	for i, v := range all {
		if i > 0 {
			out.WriteString("\n")
		}
		fmt.Fprintf(&out, "%s last reported at %s\n", look.Paint.Bold(v.GetName()), word.Time(v.GetReportTime()))
		if v.GetFailure() != "" {
			look.forText().text(&out, look.Paint.Warn("Its last round stopped: "), v.GetFailure())
		}
		verifierPaths(&out, look, v)
	}
	return out.String()
}

func verifierPaths(out *strings.Builder, look Look, v *v1.Verifier) {
	t := look.table("THROUGH", "SERVICE", "RESULT", "LAST PASS")
	var answers strings.Builder
	for _, p := range v.GetPaths() {
		r := p.GetLast()
		if r.GetOutcome() == v1.VerifyOutcome_VERIFY_OUTCOME_UNSPECIFIED {
			continue
		}
		through := cmp.Or(r.GetNode(), r.GetVia())
		t.Row(through, r.GetService(), word.Of(r.GetOutcome()), word.Time(p.GetPassTime()))
		if r.GetAnswer() != "" {
			look.forText().text(&answers, "• ", fmt.Sprintf("%s %s, step %s: %s", through, r.GetService(), word.Of(r.GetStep()), r.GetAnswer()))
		}
	}
	section(out, t)
	out.WriteString(answers.String())
}
