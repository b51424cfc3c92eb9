package view

import (
	"strings"
	"testing"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAPlanNamesAShortageAndAFailingCheckOnce(t *testing.T) {
	plan := &v1.Plan{
		Conflicts: []*v1.Conflict{{Reason: reasons.New(reasons.PoolsWantTooMany, "pools", "web", "size", "7", "eligible", "5", "registered", "5")}},
	}
	for _, pool := range []string{"web", "smtp"} {
		why := reasons.New(reasons.PoolShort, "pool", pool, "size", "7", "got", "5", "eligible", "5", "registered", "5")
		plan.Shortages = append(plan.Shortages, &v1.Shortage{Pool: pool, Reason: why})
	}
	for _, node := range []string{"mail-1", "mail-2"} {
		for _, service := range []string{"imap", "jmap"} {
			why := reasons.With(reasons.New(reasons.ServiceCheckFails, "service", service, "node", node), reasons.Quote("no-store"))
			plan.Shortages = append(plan.Shortages, &v1.Shortage{Reason: reasons.Filled(why)})
		}
	}
	got := Plan(Look{}, &v1.PlanTopologyResponse{Plan: plan}, false)
	for _, name := range []string{"web", "smtp", "mail-1", "mail-2", "imap", "jmap", "no-store"} {
		if strings.Count(got, name) != 1 {
			t.Errorf("%s is not named once:\n%s", name, got)
		}
	}
}
