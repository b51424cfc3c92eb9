package decide

import (
	"testing"
	"time"

	v1 "roster/proto/roster/v1"
)

var now = time.Unix(1_000_000, 0)

func TestWhoTakesNewClients(t *testing.T) {
	var (
		ready   = &v1.ServiceReport{State: serving}
		sick    = &v1.ServiceReport{State: serving, CheckFailed: true}
		hung    = &v1.ServiceReport{State: failing}
		gone    = &v1.ServiceReport{State: failing, Gone: true}
		serve   = Request{Wanted: v1.Wanted_WANTED_SERVING}
		drain   = Request{Wanted: v1.Wanted_WANTED_DRAINING}
		watch   = Request{Blocked: Restraint{Observe: true}}
		placed  = Request{Wanted: v1.Wanted_WANTED_SERVING, Blocked: Restraint{Observe: true}}
		frozen  = Request{Wanted: v1.Wanted_WANTED_SERVING, Blocked: Restraint{Why: "repairs"}}
		fresh   = Confirmation{Refused: true, Time: now.Add(-time.Second)}
		lapsed  = Confirmation{Refused: true, Time: now.Add(-ConfirmedFor)}
		keeps   = &v1.ServiceClaim{NeverStop: true}
		remains = ConfirmedFor - time.Second
	)
	for name, c := range map[string]struct {
		asked Request
		is    Standing
		want  Answer
	}{
		"ready":                          {serve, Standing{Report: ready}, Answer{Takes, 0}},
		"ready again":                    {serve, Standing{Report: ready, Confirmed: fresh}, Answer{Takes, 0}},
		"before the first probe":         {serve, Standing{}, Answer{Takes, 0}},
		"not assigned":                   {Request{}, Standing{Report: ready}, Answer{NotServed, 0}},
		"draining":                       {drain, Standing{Report: ready}, Answer{Leaves, 0}},
		"sick without a member":          {serve, Standing{Report: sick}, Answer{Takes, 0}},
		"hung without a member":          {serve, Standing{Report: hung}, Answer{Takes, 0}},
		"sick and confirmed":             {serve, Standing{Report: sick, Confirmed: fresh}, Answer{Refused, remains}},
		"hung and confirmed":             {serve, Standing{Report: hung, Confirmed: fresh}, Answer{Refused, remains}},
		"sick after the confirmation":    {serve, Standing{Report: sick, Confirmed: lapsed}, Answer{Takes, 0}},
		"sick and frozen":                {frozen, Standing{Report: sick, Confirmed: fresh}, Answer{Refused, 0}},
		"sick with never_stop":           {serve, Standing{Claim: keeps, Report: sick, Confirmed: fresh}, Answer{Refused, 0}},
		"gone without a member":          {serve, Standing{Report: gone}, Answer{Gone, ConfirmedFor}},
		"gone and frozen":                {frozen, Standing{Report: gone}, Answer{Gone, 0}},
		"observed":                       {watch, Standing{Report: ready}, Answer{Takes, 0}},
		"observed and not placed":        {watch, Standing{Report: ready, Confirmed: fresh}, Answer{NotServed, 0}},
		"not placed, and no member":      {watch, Standing{Report: ready, Confirmed: lapsed}, Answer{NotServed, 0}},
		"not placed and sick, no member": {watch, Standing{Report: sick, Confirmed: lapsed}, Answer{NotServed, 0}},
		"assigned, but not placed":       {placed, Standing{Report: ready, Confirmed: lapsed}, Answer{NotServed, 0}},
		"observed and sick":              {placed, Standing{Report: sick, Confirmed: fresh}, Answer{Refused, 0}},
		"observed and sick, no member":   {placed, Standing{Report: sick, Confirmed: lapsed}, Answer{Takes, 0}},
		"observed, ready again since":    {placed, Standing{Report: ready, ReadySince: now, Confirmed: lapsed}, Answer{Takes, 0}},
	} {
		if got := Clients(Task{Known: true, Services: map[string]Request{"": c.asked}}, c.is, now); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}
