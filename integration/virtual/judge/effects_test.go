package judge

import (
	"strings"
	"testing"
	"time"
)

func period(start, end int64, harm Harm) Period {
	p := Period{Start: time.Unix(start, 0), End: time.Unix(end, 0), Harm: harm, Services: []string{"imap"}}
	p.Length = p.End.Sub(p.Start)
	return p
}

// outageUntil returns 100 s in which the only node is closed until some second.
func outageUntil(end int) *builder {
	onList := func(state State, targets ...string) func(*Observation) {
		return func(l *Observation) {
			l.Hosts["n1"] = serving(state)
			l.Attempts = []Attempt{{Service: "imap", Store: "a", Path: List, Targets: targets}}
		}
	}
	return newBuilder().looks(1, end, 0, onList(Closed)).looks(end+1, 100, 0, onList(Works, "n1"))
}

func TestAnIncidentHasTheEffectAndTheLengthOfTheFailure(t *testing.T) {
	merged := period(1, 40, AllFail)
	merged.Length = 5 * time.Second
	for want, periods := range map[string][]Period{
		"":                               {period(3, 44, AllFail)},
		"incidents/understated/all-fail": {period(1, 40, SomeFail)},
		"incidents/too-long/all-fail":    {period(1, 70, AllFail)},
		"incidents/too-short/all-fail":   {merged},
		"incidents/invented/some-fail":   {period(1, 40, AllFail), period(80, 82, SomeFail)},
	} {
		outageUntil(40).tells(Incident{Periods: periods}).at(101, Fact{Kind: Ended}).breaksAmong(t, RuleIncidents, want)
	}
}

func TestStatusHasTheEffectOfTheFailure(t *testing.T) {
	for _, c := range []struct {
		harm  Harm
		until int
		want  string
	}{
		{AllFail, 44, ""},
		{AllFail, 70, "status/overstated/all-fail"},
		{SomeFail, 44, "status/understated/all-fail"},
		{CannotTell, 44, "status/understated/all-fail"},
	} {
		b := outageUntil(40)
		for second := 1; second <= c.until; second++ {
			said := &Status{Asked: time.Unix(int64(second), 0), Effects: []Effect{{Harm: c.harm, Services: []string{"imap"}}}}
			b.at(float64(second), Fact{Kind: Said, Status: said})
		}
		b.breaksAmong(t, RuleStatus, c.want)
	}
}

// breaksAmong is like breaks, for one rule. An empty signature means that this rule holds.
func (b *builder) breaksAmong(t *testing.T, rule Rule, signature string) {
	t.Helper()
	var got []string
	verdict, _ := Verdict(b.h)
	for _, v := range verdict {
		if strings.HasPrefix(v.Signature, string(rule)+"/") {
			got = append(got, v.Signature)
		}
	}
	if strings.Join(got, " ") != signature {
		t.Errorf("breaks %q, want %q: %+v", got, signature, verdict)
	}
}
