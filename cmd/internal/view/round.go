package view

import (
	"cmp"
	"fmt"
	"net"
	"strings"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/cmd/internal/table"
	"roster/cmd/internal/word"
	"roster/internal/verify"
	v1 "roster/proto/roster/v1"
)

// Round returns the result of `roster verify`: one line for monitoring, and a table of the endpoints.
func Round(look Look, round *v1.VerifyRound) string {
	summary := verify.Summarize(round)
	state := look.Paint.Bold(look.roundStyle(summary.State)(summary.State.String()))
	if round.GetFailure() != "" {
		return look.Wrapped(state + " · " + round.GetFailure() + "\n")
	}
	line := fmt.Sprintf("%s · %d passed, %d failed, %d not tried, in %s", state, summary.Passed, summary.Failed, summary.NotTried, hundredths(round.GetDuration()))
	if delivery := round.GetDeliveryDuration(); delivery != nil {
		line += " · slowest message " + hundredths(delivery)
	}
	t := look.table("NODE", "SERVICE", ">PORT", "USER", "RESULT", ">TIME", "DETAIL")
	for _, r := range round.GetResults() {
		_, port, _ := net.SplitHostPort(r.GetAddress()) // a service may have no endpoint
		style, took, detail := look.Paint.Good, hundredths(r.GetDuration()), r.GetAnswer()
		switch r.GetOutcome() {
		case v1.VerifyOutcome_VERIFY_OUTCOME_FAILED:
			style = look.Paint.Bad
		case v1.VerifyOutcome_VERIFY_OUTCOME_NOT_TRIED:
			style, took = look.Paint.Warn, word.None
		}
		if r.GetStep() != v1.VerifyStep_VERIFY_STEP_UNSPECIFIED {
			detail = word.Of(r.GetStep()) + ": " + detail
		}
		t.Row(cmp.Or(r.GetNode(), r.GetVia()), r.GetService(), word.Or(port), word.Or(r.GetUser()), table.Paint(style, word.Of(r.GetOutcome())), took, detail)
	}
	if summary.State == verify.OK {
		t.Drop("DETAIL")
	}
	var out strings.Builder
	out.WriteString(look.Wrapped(line + "\n"))
	section(&out, t.DropIfSame("USER"))
	return out.String()
}

func (l Look) roundStyle(state verify.State) func(string) string {
	switch state {
	case verify.OK:
		return l.Paint.Good
	case verify.Critical:
		return l.Paint.Bad
	}
	return l.Paint.Warn
}

func hundredths(d *durationpb.Duration) string { return fmt.Sprintf("%.2fs", d.AsDuration().Seconds()) }
