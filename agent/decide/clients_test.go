package decide

import (
	"testing"
	"time"

	v1 "roster/proto/roster/v1"
)

var now = time.Unix(1_000_000, 0)

var (
	serve  = Request{Wanted: v1.Wanted_WANTED_SERVING}
	leave  = Request{Wanted: v1.Wanted_WANTED_DRAINING, Timeout: time.Hour}
	frozen = Request{Wanted: v1.Wanted_WANTED_SERVING, Blocked: Restraint{Why: "repairs"}}

	ready = &v1.ServiceReport{State: serving}
	sick  = &v1.ServiceReport{State: serving, CheckFailed: true}
	hung  = &v1.ServiceReport{State: failing}
	gone  = &v1.ServiceReport{State: failing, Gone: true}
)

// refusedAgo returns the standing of a service that a member refused some time ago.
func refusedAgo(r *v1.ServiceReport, age time.Duration) Standing {
	return Standing{Report: r, Refusal: &v1.RefusedService{}, Confirmed: now.Add(-age)}
}

func TestWhoTakesNewClients(t *testing.T) {
	const fresh, lapsed, remains = time.Second, ConfirmedFor, ConfirmedFor - time.Second
	var (
		watch     = Request{Blocked: Restraint{Observe: true}}
		placed    = Request{Wanted: v1.Wanted_WANTED_SERVING, Blocked: Restraint{Observe: true}}
		restarts  = Request{Wanted: v1.Wanted_WANTED_SERVING, Blocked: Restraint{Why: "repairs", Restarts: true}}
		starts    = &v1.ServiceReport{State: starting}
		drains    = &v1.ServiceReport{State: draining}
		neverStop = refusedAgo(sick, fresh)
		recovered = refusedAgo(ready, lapsed)
		justNow   = now.Add(-time.Second)

		unsteady    = &v1.ServiceReport{State: serving, Unsteady: true}
		staysClosed = &v1.ServiceReport{State: serving, Unsteady: true, RefusesClients: true}
		hangs       = refusedAgo(unsteady, fresh)
	)
	hangs.Fails = true
	neverStop.Claim = &v1.ServiceClaim{NeverStop: true}
	for name, c := range map[string]struct {
		asked Request
		is    Standing
		want  Answer
	}{
		"ready":                         {serve, Standing{Report: ready}, Answer{Takes, 0}},
		"ready again":                   {serve, refusedAgo(ready, fresh), Answer{Takes, 0}},
		"unsteady, and works":           {serve, refusedAgo(unsteady, fresh), Answer{Refused, 0}},
		"unsteady, and hangs":           {serve, hangs, Answer{Refused, remains}},
		"unsteady, and closed":          {serve, refusedAgo(staysClosed, fresh), Answer{Refused, remains}},
		"unsteady without a member":     {serve, refusedAgo(staysClosed, lapsed), Answer{Takes, 0}},
		"nothing is known":              {serve, Standing{}, Answer{NotServed, 0}},
		"not assigned":                  {Request{}, Standing{Report: ready}, Answer{NotServed, 0}},
		"starting":                      {serve, Standing{Report: starts}, Answer{Gone, ConfirmedFor}},
		"sick, confirmation taken back": {serve, Standing{Report: sick, Closed: justNow}, Answer{Takes, 0}},
		"hung without a member":         {serve, Standing{Report: hung}, Answer{Takes, 0}},
		"sick and confirmed":            {serve, refusedAgo(sick, fresh), Answer{Refused, remains}},
		"hung and confirmed":            {serve, refusedAgo(hung, fresh), Answer{Refused, remains}},
		"sick after the confirmation":   {serve, refusedAgo(sick, lapsed), Answer{Takes, 0}},
		"sick and frozen":               {restarts, refusedAgo(sick, fresh), Answer{Refused, remains}},
		"sick, frozen without restarts": {frozen, refusedAgo(sick, fresh), Answer{Refused, 0}},
		"sick with never_stop":          {serve, neverStop, Answer{Refused, 0}},
		"gone without a member":         {serve, Standing{Report: gone}, Answer{Gone, ConfirmedFor}},
		"gone and frozen":               {frozen, Standing{Report: gone}, Answer{Gone, 0}},
		"draining":                      {leave, Standing{Report: ready}, Answer{Leaves, 0}},
		"draining, sick with clients":   {leave, Standing{Report: sick}, Answer{Leaves, 0}},
		"draining, sick and confirmed":  {leave, refusedAgo(sick, fresh), Answer{Leaves, remains}},
		"draining after a refusal":      {leave, Standing{Report: drains, Closed: justNow}, Answer{Leaves, ConfirmedFor}},
		"that drain is taken back":      {serve, Standing{Report: drains, Closed: justNow}, Answer{Leaves, ConfirmedFor}},
		"observed":                      {watch, Standing{Report: ready}, Answer{Takes, 0}},
		"observed and not placed":       {Request{Unplaced: true, Blocked: watch.Blocked}, Standing{Report: ready}, Answer{NotServed, 0}},
		"observed and sick":             {placed, refusedAgo(sick, fresh), Answer{Refused, 0}},
		"observed and sick, no member":  {placed, refusedAgo(sick, lapsed), Answer{Takes, 0}},
		"observed, ready again since":   {placed, recovered, Answer{Takes, 0}},
	} {
		goal := Goal{Known: true, Services: map[string]Request{"": c.asked}}
		if got := Clients(goal, c.is, now); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
		if want := c.want.Gate > 0 && c.want != (Answer{Leaves, remains}); CountsAsClosed(goal, c.is, now) != want {
			t.Errorf("%s: counts as closed: %t", name, !want)
		}
	}
}

func TestWhichSickSessionsEnd(t *testing.T) {
	ordered := func(name string, r *v1.ServiceReport, age time.Duration) Standing {
		s := refusedAgo(r, age)
		s.Claim, s.Refusal.EndSessions = claim(name, 443), true
		return s
	}
	early := ordered("jmap", sick, 0)
	early.Refusal.EndSessions = false
	for name, c := range map[string]struct {
		asked Request
		all   []Standing
		ends  bool
	}{
		"sick":                      {serve, []Standing{ordered("jmap", sick, 0)}, true},
		"hung":                      {serve, []Standing{ordered("jmap", hung, 0)}, true},
		"before down_after":         {serve, []Standing{early}, false},
		"ready again":               {serve, []Standing{ordered("jmap", ready, 0)}, false},
		"gone, with an old order":   {serve, []Standing{ordered("jmap", gone, ConfirmedFor)}, false},
		"frozen":                    {frozen, []Standing{ordered("jmap", sick, 0)}, false},
		"it confirms messages":      {serve, []Standing{ordered("lmtp", sick, 0)}, false},
		"a port of a ready service": {serve, []Standing{ordered("jmap", hung, 0), ordered("webdav", ready, 0)}, false},
		"a port of a refused one":   {serve, []Standing{ordered("jmap", sick, 0), ordered("webdav", sick, 0)}, true},
		"a port of a stopped one":   {serve, []Standing{ordered("jmap", sick, 0), ordered("webdav", &v1.ServiceReport{State: stopped}, 0)}, true},
	} {
		goal := Goal{Known: true, Services: map[string]Request{"jmap": c.asked, "webdav": c.asked, "lmtp": c.asked}}
		if got := EndsSickSessions(goal, c.all[0], c.all, now); got != c.ends {
			t.Errorf("%s: ends is %t", name, got)
		}
	}
}
