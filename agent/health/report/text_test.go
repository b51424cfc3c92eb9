package report

import (
	"fmt"
	"testing"

	"roster/agent/health/check"
	"roster/internal/diagnosis"
	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
)

func TestTheFixOfAnAdviceIsNotThatOfAFailure(t *testing.T) {
	advice := diagnosis.Text{Cause: "its check is slow", Fix: "speed it up"}
	for state, want := range map[v1.ServiceState]string{serving: advice.Fix, failing: "", starting: "", stopped: ""} {
		r := &v1.ServiceReport{State: state, Detail: "it does not answer", Notices: []*v1.Notice{advice.Advice(WarnSlow)}}
		finishTexts(r)
		if got := diagnosis.Detail(r).Fix; got != want || len(r.GetNotices()) != 1 {
			t.Errorf("%v: the report is %v", state, r)
		}
	}
}

func TestAnErrorLosesOnlyTheWordsOfItsOwnKind(t *testing.T) {
	for want, err := range map[string]error{
		"a login is needed":                      checkpart.NotTried("a login is needed"),
		"envelope: the port refuses":             fmt.Errorf("envelope: %w: the port refuses", check.ErrUnhealthy),
		"in part: a recipient is not tried: why": checkpart.Partly("a recipient is not tried: why"),
	} {
		if got := textOf(err).Cause; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
