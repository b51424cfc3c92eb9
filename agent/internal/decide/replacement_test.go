package decide

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

func TestOneKeptServiceForbidsTheReplacementOfItsProcess(t *testing.T) {
	serves := Request{Wanted: v1.Wanted_WANTED_SERVING}
	for name, c := range map[string]struct {
		imap      Request
		neverStop []string
		want      bool
	}{
		"serving":    {imap: serves, neverStop: []string{"of-another-daemon"}, want: true},
		"never_stop": {imap: serves, neverStop: []string{"imap"}},
		"draining":   {imap: Request{Wanted: v1.Wanted_WANTED_DRAINING}},
		"observed":   {imap: Request{Wanted: serves.Wanted, Blocked: Restraint{Observe: true}}},
		"frozen":     {imap: Request{Wanted: serves.Wanted, Blocked: Restraint{Why: "works", Restarts: true}}},
	} {
		goal := Goal{Known: true, Services: map[string]Request{"imap": c.imap, "jmap": serves}}
		if got := goal.AllowsReplacement(c.neverStop); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
