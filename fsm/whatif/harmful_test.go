package whatif

import (
	"slices"
	"testing"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestOnlyALossThatAnOperatorCanPreventIsHarmful(t *testing.T) {
	const (
		onePlace = `[{id: "node-[1-3]", region: a, zone: a1, services: [imap, housekeeping]}]`
		twoZones = `[{id: "node-[1-2]", zone: a1, services: [imap]}, {id: node-3, zone: a2, services: [jmap]}]`
	)
	for name, c := range map[string]struct {
		pools, nodes string
		want         []string
	}{
		"the only zone and region": {"{name: x, services: [imap], count: 2}", onePlace, nil},
		"a task on one node":       {"{name: x, services: [imap], count: 2}, {name: y, services: [housekeeping], count: 1, shared: true}", onePlace, nil},
		"a service on one node":    {"{name: x, services: [imap], count: 1}", onePlace, []string{reasons.NodeLossHarms}},
		"a service in one zone":    {"{name: x, services: [imap], count: 2}", twoZones, []string{reasons.PlaceLossHarms}},
	} {
		survival := offline(t, "{name: x, pools: ["+c.pools+"]}", []byte(c.nodes)).Survivability()
		if got := slice.Map(survival.GetHarmful(), (*v1.Reason).GetCode); !slices.Equal(got, c.want) || len(survival.GetFatal()) == 0 {
			t.Errorf("%s: %v", name, survival)
		}
	}
}
