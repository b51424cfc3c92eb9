package whatif

import (
	"slices"
	"strings"
	"testing"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const everywhere = `name: mail
pools: [{name: mail, services: [imap, jmap], all: true}]
`

func inFiles(*v1.Node) string { return "files" }

func unnamed(*v1.Node) string { return "" }

func TestSurviveCountsAStoreWhereTheTopologyPutsIt(t *testing.T) {
	const noPlace, noZone = "STORES_LEFT_OUT stores=files", "STORES_LEFT_OUT only_zones=true stores=files"
	for name, row := range map[string]struct {
		of                     func(*v1.Node) string
		stores, fatal, leftOut string
	}{
		"no entry":                 {inFiles, `[]`, "", noPlace},
		"no entry and no name":     {unnamed, `[]`, "", "STORES_LEFT_OUT"},
		"another store":            {inFiles, `[{name: other, where: {region: a}}]`, "", noPlace},
		"one region":               {inFiles, `[{name: files, where: {region: a}}]`, "a", noZone},
		"two regions":              {inFiles, `[{name: files, where: {region: [a, b]}}]`, "", ""},
		"one zone":                 {inFiles, `[{name: files, where: {zone: a1}}]`, "a1 a", ""},
		"two zones of a region":    {inFiles, `[{name: files, where: {zone: [a1, a2]}}]`, "a", ""},
		"zones of two regions":     {inFiles, `[{name: files, where: {region: [a, b], zone: [a1, b1]}}]`, "", ""},
		"a region without nodes":   {inFiles, `[{name: files, where: {region: x}}]`, "x", "STORE_PLACE_UNKNOWN label=region store=files value=x values=a,b,c"},
		"a zone without nodes":     {inFiles, `[{name: files, where: {region: a, zone: a9}}]`, "a9 a", "STORE_PLACE_UNKNOWN label=zone store=files value=a9 values=a1,a2,b1,b2,c1,c2"},
		"the default":              {inFiles, `[{name: default, where: {zone: b1}}]`, "b1 b", ""},
		"the default without name": {unnamed, `[{name: default, where: {zone: b1}}]`, "b1 b", ""},
		"its own entry first":      {inFiles, `[{name: default, where: {zone: b1}}, {name: files, where: {zone: c1}}]`, "c1 c", ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := storing(t, everywhere+"stores: "+row.stores, row.of)
			answer := c.Survive(SurviveOptions{})
			fatal := slice.Map(answer.GetFatal(), func(l *v1.Loss) string { return l.GetLost()[0] })
			if got := strings.Join(fatal, " "); got != row.fatal {
				t.Errorf("the fatal losses are %q, want %q", got, row.fatal)
			}
			if got := strings.Join(reasons.Keys(answer.GetLeftOut()), "; "); got != row.leftOut {
				t.Errorf("it leaves out %q, want %q", got, row.leftOut)
			}
			if got := c.Survivability().GetAnyRegion(); got != (row.fatal == "") {
				t.Errorf("status says that any region is survived: %v", got)
			}
		})
	}
}

func TestALostStoreEndsOnlyItsOwnServices(t *testing.T) {
	for region, jmap := range map[string]uint32{"a": 7, "x": 10} {
		c := storing(t, everywhere+"stores: [{name: files, where: {region: "+region+"}}]", inFiles)
		simulated, err := c.Simulate([]string{"region:" + region}, true)
		if err != nil {
			t.Fatal(err)
		}
		listed := c.Survive(SurviveOptions{}).GetFatal()[0]
		for _, loss := range []*v1.Loss{simulated.GetLoss(), listed} {
			recovered := slice.Map(loss.GetServices(), (*v1.ServiceLoss).GetRecovered)
			why := reasons.Keys(loss.GetUnreachable())
			if !slices.Equal(recovered, []uint32{0, jmap}) || !slices.Equal(why, []string{"STORE_LOST services=imap store=files"}) {
				t.Errorf("without region %s, imap and jmap have %v nodes: %q", region, recovered, why)
			}
		}
		if got := reasons.Keys(listed.GetFixes()); !slices.Equal(got, []string{"FIX_COPY_STORE label=region store=files"}) {
			t.Errorf("the fixes are %q", got)
		}
		if last := simulated.GetStages()[len(simulated.GetStages())-1]; last.GetServices()[0].GetReady() != 10 {
			t.Errorf("after the return: %v", last.GetServices())
		}
	}
}

func TestAStoreIsLostWithTheLastOfItsPlaces(t *testing.T) {
	c := storing(t, everywhere+"stores: [{name: files, where: {zone: [a1, b1]}}]", inFiles)
	for fail, want := range map[string]int{"zone:a1": 0, "zone:a1 region:c": 0, "zone:a1 region:b": 1} {
		result, err := c.Simulate(strings.Fields(fail), false)
		if err != nil || len(result.GetLoss().GetUnreachable()) != want {
			t.Errorf("without %s: %v, %v", fail, result.GetLoss().GetUnreachable(), err)
		}
	}
}

func TestAPromiseCountsTheStore(t *testing.T) {
	c := storing(t, everywhere, inFiles)
	for stores, want := range map[string]int{`[]`: 0, `[{name: files, where: {region: a}}]`: 1, `[{name: files, where: {region: [a, c]}}]`: 0} {
		broken, err := c.BrokenPromises(parsed(t, everywhere+"survives: {regions: 1}\nstores: "+stores))
		if err != nil || len(broken) != want {
			t.Errorf("with the stores %s: %v, %v", stores, reasons.Keys(broken), err)
		}
	}
}

func TestAPlanNamesAStoreThatNoNodeHas(t *testing.T) {
	plan, err := storing(t, everywhere, inFiles).Plan(parsed(t, everywhere+"stores: [{name: file, where: {region: a}}, {name: default, where: {region: a}}]"))
	if got := reasons.Keys(plan.GetNotices()); err != nil || !slices.Equal(got, []string{"STORE_UNKNOWN store=file stores=files"}) {
		t.Errorf("the notices are %q: %v", got, err)
	}
}
